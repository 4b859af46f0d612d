// The browser's part of docs/screenshots: saves a picture of a page. The page is the console if there is a token, else a drill report.
//   node screenshots.mjs MODULES CHROMIUM PICTURE URL [TOKEN_FILE]
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import path from 'node:path';

const [modules, executablePath, picture, url, tokenFile] = process.argv.slice(2);
const { chromium } = createRequire(path.resolve(modules, 'package.json'))('playwright-core');
const width = tokenFile ? 1280 : 1200;
const browser = await chromium.launch({
  executablePath,
  // Text without coloured edges compresses better.
  args: ['--disable-gpu', '--disable-background-networking', '--disable-lcd-text'],
  chromiumSandbox: process.getuid() !== 0, // the sandbox does not start as root
});
try {
  // The control plane of deploy/quickstart has a CA of its own.
  const page = await browser.newPage({ viewport: { width, height: 655 }, deviceScaleFactor: 0.8, ignoreHTTPSErrors: true });
  await page.goto(url);
  if (tokenFile) {
    await page.getByLabel('Token').fill(readFileSync(tokenFile, 'utf8').trim());
    await page.locator('form button[type=submit]').click();
    await page.getByText(/live, \d/).waitFor();
    await page.getByRole('slider').first().waitFor();
    await page.waitForTimeout(2000); // for the map
    const charts = await page.locator('.charts').boundingBox();
    const footer = await page.locator('footer').boundingBox();
    await page.setViewportSize({ width, height: Math.ceil(charts.y + charts.height + footer.height) + 16 });
  } else {
    const chart = await page.locator('section', { hasText: 'Serving region over time' }).boundingBox();
    await page.setViewportSize({ width, height: Math.ceil(chart.y + chart.height) + 12 });
  }
  await page.screenshot({ path: picture });
} finally {
  await browser.close();
}
