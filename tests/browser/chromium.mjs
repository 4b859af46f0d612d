// Starts Chromium without a window.
import { createRequire } from 'node:module';
import path from 'node:path';

// Options of a context: pages keep their layout, and cost less to paint.
export const fewPixels = { deviceScaleFactor: 0.5 };

// `modules`: the folder with the packages of npm.
export function launch(modules, executablePath) {
  const { chromium } = createRequire(path.join(path.resolve(modules), 'package.json'))('playwright-core');
  return chromium.launch({
    executablePath,
    args: ['--no-sandbox', '--disable-gpu', '--no-first-run', '--disable-quic', '--disable-background-networking',
      '--disable-component-update', '--process-per-site'],
  });
}
