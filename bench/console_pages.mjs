// The browser's part of bench/console: prints what it has measured as a line of JSON.
//   node console_pages.mjs URL TOKEN_FILE MODULES CHROMIUM ROUNDS EDGES SITES [PICTURES]
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';

const [url, tokenFile, modules, chromiumBinary, rounds, edges, sites, pictures] = process.argv.slice(2);
const { chromium } = createRequire(`${modules}/package.json`)('playwright-core');
const token = readFileSync(tokenFile, 'utf8').trim();
const count = (number) => Number(number).toLocaleString('en');
// For each page the text that says that all is there, and how many rows are drawn at least.
const pages = {
  now: { text: `${count(edges)} edges in`, rows: 5 },
  edge: { text: `${count(edges)} edges`, rows: 20 },
  site: { text: `${count(sites)} sites`, rows: 20 },
};
const tabs = 12;
const watchedMs = 20_000;

// In the page: from the click on "Sign in" until the next picture after all is there.
async function signIn({ text, rows }) {
  const beganMs = performance.now();
  document.querySelector('form button[type=submit]').click();
  const isThere = () => document.body.innerText.includes(text) && document.querySelectorAll('tbody tr').length >= rows;
  const picture = () => new Promise((resolve) => requestAnimationFrame(() => setTimeout(resolve)));
  while (!isThere()) {
    if (performance.now() - beganMs > 30_000) throw new Error(`no "${text}" with ${rows} rows: ${document.body.innerText.slice(0, 500)}`);
    await picture();
  }
  await picture();
  return performance.now() - beganMs;
}

async function measure(browser, name) {
  const context = await browser.newContext({ ignoreHTTPSErrors: true });
  const page = await context.newPage();
  await page.goto(`${url}/#/${name}`);
  await page.getByLabel('Token').fill(token);
  const tookMs = await page.evaluate(signIn, pages[name]);
  if (pictures) await page.screenshot({ path: `${pictures}/${name}.png` });
  await context.close();
  return tookMs;
}

// The longest time in which a tab got no new picture of the fleet, while all are open.
async function longestGap(browser) {
  const context = await browser.newContext({ ignoreHTTPSErrors: true });
  const first = await context.newPage();
  await first.goto(url);
  await first.getByLabel('Token').fill(token);
  await first.evaluate(signIn, pages.now);
  const open = [first, ...(await Promise.all(Array.from({ length: tabs - 1 }, () => context.newPage())))];
  const names = Object.keys(pages);
  await Promise.all(open.map((page, i) => page.goto(`${url}/#/${names[i % names.length]}`)));
  await Promise.all(open.map((page) => page.getByText(/live, \d/).waitFor()));
  const heard = open.map(() => [Date.now()]);
  open.forEach((page, i) => {
    page.on('response', (answer) => {
      if (answer.url().endsWith('/v1/overview') && answer.ok()) heard[i].push(Date.now());
    });
  });
  await new Promise((resolve) => setTimeout(resolve, watchedMs));
  const gaps = heard.flatMap((times) => [...times.slice(1), Date.now()].map((time, i) => time - times[i]));
  await context.close();
  return Math.max(...gaps);
}

const browser = await chromium.launch({ executablePath: chromiumBinary, args: ['--headless', '--no-sandbox', '--disable-gpu', '--no-first-run'] });
try {
  const figures = {};
  for (const name of Object.keys(pages)) {
    const times = [];
    for (let i = 0; i < Number(rounds); ++i) times.push(await measure(browser, name));
    times.sort((a, b) => a - b);
    figures[`page ${name}: ms after signing in, median`] = times[Math.floor(times.length / 2)];
    figures[`page ${name}: ms after signing in, slowest`] = times.at(-1);
  }
  figures[`${tabs} tabs: longest time without an update, ms`] = await longestGap(browser);
  console.log(JSON.stringify(figures));
} finally {
  await browser.close();
}
