// Writes the screenshots of the console for its guide. It starts a temporary server, and runs a small shop against it until the charts have
// some data. Run it in the root of a checkout. It needs npm, Chromium and the font Inter (Debian's fonts-inter). Set CHROMIUM if the
// browser is not /usr/bin/chromium.
//
//   node build/screenshots.mjs [PORT]
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

/** The view that each file shows. */
const SCREENSHOTS = {
  'console.png': '',
  'console-queue.png': 'queue/main/send-emails/retrying',
  'console-webhook.png': 'webhook/main/customer-acme',
  'console-schema.png': 'schema/main/invoices-value',
};

/** The overview's chart spans at least five minutes. */
const WORKLOAD_MS = 5 * 60_000;

const CUSTOMERS = ['acme', 'globex', 'initech'];
const MAIL_ERRORS = ['SMTP 451: temporary local problem', 'connect ETIMEDOUT smtp.example.com:587'];

const port = process.argv[2] ?? '18080';
const url = `http://127.0.0.1:${port}`;
let isRunning = true;

async function request(path, body) {
  const headers = { 'Content-Type': 'application/json' };
  const response = await fetch(url + path, body && { method: 'POST', headers, body: JSON.stringify(body) });
  if (!response.ok) {
    throw new Error(`${path}: ${await response.text()}`);
  }
  return response.json();
}

async function awaitReady(server) {
  while (!(await fetch(`${url}/health/ready`).catch(() => null))?.ok) {
    if (server.exitCode !== null) {
      throw new Error('the server did not start');
    }
    await sleep(500);
  }
}

/** Starts the customers' endpoint, which fails now and then. */
async function startEndpoint() {
  let count = 0;
  const endpoint = createServer((_, response) => {
    const fails = ++count % 23 === 0;
    response.writeHead(fails ? 500 : 200).end(fails ? '{"error":"database is busy"}' : '{"received":true}');
  });
  await once(endpoint.listen(0, '127.0.0.1').unref(), 'listening');
  return `http://127.0.0.1:${endpoint.address().port}`;
}

async function createResources(endpoint) {
  for (const name of ['orders', 'payments', 'emails']) {
    await request('/topic', { name });
  }
  await request('/queue', { name: 'send-emails', topics: ['emails'], retry_backoff_ms: 600_000 });
  await request('/queue', { name: 'fulfilment', topics: ['orders'] });
  for (const customer of CUSTOMERS) {
    const target = { url: `${endpoint}/hooks/${customer}`, restricted: false, filter: `key == "${customer}"` };
    await request('/webhook', { name: `customer-${customer}`, topics: ['orders'], retry_backoff_ms: 500, ...target });
  }
  const versions = [
    [{ name: 'total', type: 'int' }],
    [
      { name: 'total', type: 'long' },
      { name: 'currency', type: 'string', default: 'EUR' },
    ],
  ];
  for (const fields of versions) {
    const schema = JSON.stringify({ type: 'record', name: 'Invoice', fields });
    await request('/registry/main/subjects/invoices-value/versions', { schema });
  }
}

/** Publishes at a rate that slowly rises and falls around `perSecond`. */
async function publish(topic, perSecond) {
  for (let number = 1000; isRunning; number++) {
    const key = CUSTOMERS[number % CUSTOMERS.length];
    await request('/events', { topic, id: `${topic.slice(0, -1)}-${number}`, key, value: { total: (number * 37) % 500 } });
    await sleep(1000 / perSecond / (1 + 0.3 * Math.sin(Date.now() / 25_000)));
  }
}

async function consume(group, topic) {
  let { consumer_id, cursor } = await request(`/events?${new URLSearchParams({ topic, group })}`);
  while (isRunning) {
    await sleep(1000);
    ({ cursor } = await request(`/events?${new URLSearchParams({ consumer_id, cursor })}`));
  }
}

/** `acknowledge` receives the lease and the number of a job, and returns the body of its acknowledgement. */
async function work(queue, acknowledge) {
  for (let number = 1; isRunning; ) {
    const { events } = await request(`/queue/${queue}/take`, { wait_ms: 1000 });
    for (const { lease } of events) {
      await request(`/queue/${queue}/ack`, acknowledge(lease, number++));
    }
  }
}

function sendEmail(lease, number) {
  if (number === 100 || number === 400) {
    return { reject: lease, reason: 'SMTP 550: no such mailbox' };
  }
  return number % 131 === 0 ? { release: lease, reason: MAIL_ERRORS[number % MAIL_ERRORS.length] } : { accept: lease };
}

async function takeScreenshots(chromium) {
  await sleep(WORKLOAD_MS);
  const browser = await chromium.launch({ executablePath: process.env.CHROMIUM ?? '/usr/bin/chromium' });
  for (const [file, view] of Object.entries(SCREENSHOTS)) {
    const page = await browser.newPage({ viewport: { width: 1360, height: 900 } });
    await page.goto(`${url}/#/${view}`, { waitUntil: 'networkidle' });
    await page.waitForFunction(() => document.querySelector('h1') && !document.querySelector('.loading'));
    await page.screenshot({ path: join('docs/applications', file) });
    await page.close();
  }
  await browser.close();
  isRunning = false;
}

function installPlaywright(directory) {
  execFileSync('npm', ['install', '--silent', '--no-audit', '--no-fund', '--prefix', directory, 'playwright-core@1.66.1']);
  return createRequire(join(directory, 'package.json'))('playwright-core');
}

const scratch = mkdtempSync(join(tmpdir(), 'ottla-screenshots-'));
const { chromium } = installPlaywright(scratch);
const options = ['--port', port, '--kafka-port', 'off', '--data-dir', join(scratch, 'data')];
const server = spawn('./ottla', ['serve', ...options], { stdio: 'inherit' });
const serverExit = once(server, 'exit');
try {
  await awaitReady(server);
  await createResources(await startEndpoint());
  await Promise.all([
    publish('orders', 3),
    publish('payments', 2),
    publish('emails', 5),
    consume('analytics', 'orders'),
    consume('ledger', 'payments'),
    consume('search', 'orders'),
    work('send-emails', sendEmail),
    work('fulfilment', (lease) => ({ accept: lease })),
    takeScreenshots(chromium),
  ]);
} finally {
  server.kill();
  await serverExit;
  rmSync(scratch, { recursive: true });
}
