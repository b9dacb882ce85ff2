import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { openPage, serve, start, startNodes, startProxy, until } from './harness.mjs';

const TOPICS = ['orders', 'invoices', 'shipments'];
const timeout = 600_000;

test('each order is stored, billed, shipped and shown exactly once', { timeout }, async (t) => {
  for (const [location, faults] of Object.entries(await runShop(t))) {
    assert.deepEqual({ location, ...faults }, { location, lost: [], extra: [] });
  }
});

test('without ids, the same check finds duplicate orders', { timeout }, async (t) => {
  const faults = await runShop(t, (body) => String(body).replace(/"id":"[^"]*",|,"id":"[^"]*"/g, ''));

  assert.ok(faults['topic orders'].extra.includes('o-029'));
  assert.ok(faults['page orders'].extra.includes('o-029'));
  assert.ok(faults['topic invoices'].extra.includes('o-010'));
  assert.ok(faults['topic shipments'].extra.includes('o-020'));
});

/** Runs the shop with injected crashes. Returns the lost and extra orders of each topic, and of each list on the page. */
async function runShop(t, rewrite) {
  const site = await serve(t, (_, response) => response.setHeader('Content-Type', 'text/html').end(readFileSync('index.html')));
  const nodes = await startNodes(t, Number(process.env.NODES ?? 1), ['--allowed-origins', site]);
  const [server] = nodes;
  for (const name of TOPICS) await server.request('/topic', { name });
  const proxy = await startProxy(t, nodes.map((node) => node.url), rewrite);
  const page = await openPage(t);
  await page.goto(`${site}/?ottla=${proxy.url}`);

  const outbox = mkdtempSync('outbox-');
  const placed = Array.from({ length: 99 }, (_, n) => `o-${String(n).padStart(3, '0')}`);
  for (const order of placed) writeFileSync(`${outbox}/${order}.json`, JSON.stringify({ order, item: 'cup' }));

  // Each service is killed after the server has stored its event, but before the response arrives.
  const launch = (command) => start(t, command, { OTTLA_URL: proxy.url });
  async function crashAt(request, command) {
    await proxy.dropResponse(request, launch(command).kill);
    console.log(`kill -9 ${command.join(' ')}`);
    return launch(command);
  }
  const consumerCrashes = Promise.all([
    crashAt(/^POST \/events.*invoices.*o-010/s, ['java', '-cp', 'lib/*:.', 'Billing']),
    crashAt(/^POST \/events.*shipments.*o-020/s, ['python3', 'warehouse.py']),
  ]);
  const serverCrash = proxy.dropResponse(/^POST \/events\?topic=orders.*o-060/s, () => consumerCrashes.then(() => server.kill()));
  const checkout = await crashAt(/^POST \/events\?topic=orders.*o-029/s, ['node', 'checkout.mjs', outbox]);
  await serverCrash;
  console.log('kill -9 ottla serve');

  // A customer buys while the server is down, and the first response is lost, too.
  await Promise.all([proxy.dropResponse(/^POST \/events .*"orders".*teapot/s), page.click('button').then(server.start)]);
  placed.push((await page.getByText('Ordered').textContent()).replace('Ordered ', ''));

  assert.equal(await checkout.exitCode, 0);
  await until(() => server.hasCommittedAll('billing', 'orders'));
  await until(() => server.hasCommittedAll('warehouse', 'orders'));
  await Promise.all((await consumerCrashes).map((program) => program.kill()));
  const faults = {};
  for (const topic of TOPICS) {
    const stored = (await server.events(topic)).map((event) => event.key);
    const shown = page.locator(`#${topic} li`);
    await until(async () => (await shown.count()) >= stored.length);
    faults[`topic ${topic}`] = compare(placed, stored);
    faults[`page ${topic}`] = compare(placed, await shown.allTextContents());
  }
  for (const [location, { lost, extra }] of Object.entries(faults)) {
    console.log(`${location.padEnd(16)} ${placed.length} placed, ${lost.length} lost, ${extra.length} extra`);
  }
  return faults;
}

function compare(placed, found) {
  const missing = new Set(placed);
  const extra = found.filter((order) => !missing.delete(order));
  return { lost: [...missing], extra };
}
