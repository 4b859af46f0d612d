// The demo page of deploy/quickstart in Chromium, while a region dies; and the console of the same fleet.
//   node quickstart.mjs MERIDIAN_EDGE NODE_MODULES_FOLDER CHROMIUM
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import net from 'node:net';
import path from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { promisify } from 'node:util';

import { Cases } from './cases.mjs';
import { launch } from './chromium.mjs';
import { consoleCases, consoleOfLoss } from './console.mjs';
import { inTime, patienceMs, Program } from './processes.mjs';
import { Visit } from './visit.mjs';

const [edgeBinary, modules, chromiumBinary] = process.argv.slice(2);
const cases = new Cases();

// One that the kernel gives nobody for a connection before an edge has it. The other edges take the next ones.
async function freePort() {
  for (;;) {
    const port = 10_000 + Math.floor(Math.random() * 22_000);
    const probe = net.connect(port, '127.0.0.1');
    const isTaken = await once(probe, 'connect').then(() => true, () => false);
    probe.destroy();
    if (!isTaken) return port;
  }
}

// What the command prints must match in time.
async function until(pattern, command, ...words) {
  const run = promisify(execFile);
  const asks = async () => {
    while (!pattern.test((await run(command, words)).stdout)) await setTimeout(200);
  };
  await inTime(asks(), `${pattern} from ${command} ${words.join(' ')}`);
}

async function all(visit, quickstart) {
  const { page } = visit;
  const printed = (pattern) => quickstart.lines.join('\n').match(pattern)[1];
  const shows = (text) => page.locator('#regions').getByText(text).waitFor({ timeout: patienceMs });
  const row = (text) => page.locator('#clients tr').filter({ hasText: text }).waitFor({ timeout: patienceMs });

  await cases.run('the page says which region answers, and why', async () => {
    await shows('Served by edge eu-1 in region eu');
    await shows(/clients there to eu: this region is the nearest/);
    await row(/New York\s*us\s*this region is the nearest/);
    assert.deepEqual(visit.complaints, []);
  });

  await consoleCases(cases, page.context().browser(), printed(/the fleet +(\S+)/), modules, visit.base);

  await cases.run('the page shows where the clients of a dead region go', async () => {
    // Only a region that others have seen alive can die.
    await until(/^us +up .* 1 of 1 /m, printed(/the fleet +(\S+)/), 'region', 'list');
    process.kill(Number(printed(/kill us +kill -9 (\d+)/)), 'SIGKILL');
    await row(/New York\s*eu\s*us: that region is dead/);
    await shows('Served by edge eu-1 in region eu');
  });

  await consoleOfLoss(cases, page.context().browser(), printed(/the fleet +(\S+)/), 'us');

  await cases.run('the page of an edge that is gone leads to others', async () => {
    await page.context().setOffline(true);
    await shows('This edge does not answer');
    await shows('us-1 in us');
  });
}

const quickstart = new Program('deploy/quickstart',
  ['--no-install', '--bin', path.dirname(edgeBinary), '--listen', `127.0.0.1:${await freePort()}`]);
try {
  const base = await quickstart.address('  open         ');
  await quickstart.address('Ctrl-C stops');
  const browser = await launch(modules, chromiumBinary);
  try {
    const visit = await Visit.begin(browser, new URL(base).origin);
    await visit.page.goto(base);
    await all(visit, quickstart);
  } finally {
    await browser.close();
  }
} catch (error) {
  await cases.run('quickstart starts', () => {
    throw error;
  });
}
await cases.run('quickstart ends as it should', async () => {
  assert.equal(await quickstart.stop(), 0, quickstart.errors.join('\n'));
});
cases.finish();
