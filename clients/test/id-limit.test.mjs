// Offers events with ids to each client at five times the rate that a server with the default memory accepts. It takes about five minutes,
// most of them waiting.
//
// Each program in id-limit/ publishes the lines of its input to the topic "t", with the line's first word as the id. It exits with an
// error if a send has failed.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { Ottla } from 'ottla';
import { startOttla } from './harness.mjs';

const COUNT = 300_000;
const PER_SECOND = 5000;
const PER_WRITE = 500;
/** Makes the events large enough to fill each client's buffer. */
const PADDING = 'x'.repeat(300);

const clients = {
  Java: ['java', '-XX:TieredStopAtLevel=1', '-cp', 'lib/*', 'id-limit/PublishLines.java'],
  Node: ['node', 'id-limit/publish-lines.mjs'],
  Python: ['python3', 'id-limit/publish_lines.py'],
  CLI: ['ottla', 'produce', 't', '--id', 'line'],
};

/** Keeps its pace even while the client does not read. */
async function offerLines(input) {
  const startMs = performance.now();
  for (let first = 0; first < COUNT; first += PER_WRITE) {
    await sleep(Math.max(0, startMs + (first / PER_SECOND) * 1000 - performance.now()));
    input.write(Array.from({ length: PER_WRITE }, (_, index) => `${first + index} ${PADDING}\n`).join(''));
  }
  input.end();
}

/** Returns the numbers of the stored lines, and checks that they ascend in each partition. */
async function readNumbers(ottla) {
  const numbers = [];
  const lastByPartition = new Map();
  for (let page = await ottla.read('t', { maxEvents: 10_000 }); page.events.length > 0; ) {
    for (const { partition, value, value_base64: base64 } of page.events) {
      const number = parseInt(value ?? atob(base64)); // The CLI stores a line as it is, and not as JSON.
      assert.ok(number > (lastByPartition.get(partition) ?? -1), `line ${number} is repeated or out of order`);
      lastByPartition.set(partition, number);
      numbers.push(number);
    }
    page = await ottla.read('t', { maxEvents: 10_000, cursor: page.cursor });
  }
  return numbers;
}

describe('above the highest rate of ids, all events are stored once and no send fails', { concurrency: true }, () => {
  for (const [name, [program, ...args]] of Object.entries(clients)) {
    test(name, async (t) => {
      const server = await startOttla(t);
      await server.request('/topic', { name: 't', partitions: 3 });
      const child = spawn(program, args, { env: { ...process.env, OTTLA_URL: server.url }, stdio: ['pipe', 'ignore', 'pipe'] });
      t.after(() => child.kill('SIGKILL'));
      let log = '';
      child.stderr.on('data', (data) => (log += data));
      child.stdin.on('error', () => {}); // The exit code reports an early end.

      const [[exitCode]] = await Promise.all([once(child, 'close'), offerLines(child.stdin)]);

      assert.equal(exitCode, 0, log);
      assert.match(log, /the limit on event_ids is reached/);
      const numbers = await readNumbers(new Ottla(server.url));
      assert.deepEqual([numbers.length, new Set(numbers).size], [COUNT, COUNT]);
      t.diagnostic(`${log.match(/Retrying/g).length} warnings`);
    });
  }
});
