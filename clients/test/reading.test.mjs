// Tests the consumers and streams of the Node client against stub servers. quick.test.mjs imports this file.
import assert from 'node:assert/strict';
import { describe } from 'node:test';
import { beforeAttemptTimeout, deferred, gatewayError, it, json, problem, range, startStub } from './stub-server.mjs';

/** The coordinator of a group with one member. Its cursors are the positions as JSON. */
class Group {
  assignment = [0, 1];
  revoking = [];
  committed = [0, 0];
  /** The events that transactions have stored. */
  results = [];
  #announced = [];

  constructor(endOffset, pageSize = endOffset) {
    Object.assign(this, { endOffset, pageSize });
  }

  revoke(partition) {
    this.assignment = this.assignment.filter((each) => each !== partition);
    this.revoking.push(partition);
  }

  respond({ method, path, query, body }) {
    if (method === 'DELETE') return { status: 204 };
    if (path === '/consumer') return json({ consumer_id: 1 }, 201);
    if (path === '/events') return this.#poll(query);
    if (path.endsWith('/heartbeat')) return json(this.#membership());
    const ends = JSON.parse(body.cursor);
    const offsets = body.offsets ?? ends;
    assert.ok(offsets.every(({ partition, offset }) => offset <= ends.find((end) => end.partition === partition).offset));
    const owned = [...this.assignment, ...this.revoking];
    if (!offsets.every(({ partition }) => owned.includes(partition))) return problem(409, 'not_assigned', false);
    for (const { partition, offset } of offsets) this.committed[partition] = Math.max(offset, this.committed[partition]);
    this.results.push(...(body.events ?? []));
    return json({ committed: true });
  }

  #poll(query) {
    this.revoking = this.revoking.filter((partition) => !this.#announced.includes(partition));
    this.#announced = [...this.revoking];
    const starts = JSON.parse(query.get('cursor') ?? '[]');
    const maxEvents = query.get('max_events') ?? Infinity;
    const events = [];
    const positions = this.assignment.map((partition) => {
      let offset = Math.max(starts.find((start) => start.partition === partition)?.offset ?? 0, this.committed[partition]);
      const end = Math.min(this.endOffset, offset + this.pageSize);
      while (offset < end && events.length < maxEvents) events.push({ topic: 't', partition, offset: offset++ });
      return { partition, offset };
    });
    return json({ consumer_id: 1, ...this.#membership(), events, cursor: JSON.stringify(positions) });
  }

  #membership() {
    const named = (partitions) => partitions.map((partition) => ({ topic: 't', partition }));
    return { assignment: named(this.assignment), revoking: named(this.revoking) };
  }
}

const SESSION_MS = 3_600_000;

/**
 * Runs `consume` or `transform` until the handler has seen the last event of partition 1. `duringFirst` runs in the first handler, and
 * gets a function that makes the client complete a heartbeat. Returns the handled events as "PARTITION/OFFSET".
 */
async function runMember(t, method, group, duringFirst) {
  const { ottla } = await startStub(t, (request) => group.respond(request));
  const intervals = t.mock.method(globalThis, 'setInterval').mock;
  const heartbeat = () => intervals.calls.find((call) => call.arguments[1] === SESSION_MS / 3).arguments[0]();
  const stop = new AbortController();
  const handled = [];
  await ottla[method]('t', { group: 'g', sessionTimeoutMs: SESSION_MS, signal: stop.signal }, async ({ partition, offset }) => {
    if (handled.push(`${partition}/${offset}`) === 1) await duringFirst(heartbeat);
    if (partition === 1 && offset === group.endOffset - 1) stop.abort();
    return [{ topic: 'results', value: `${partition}/${offset}` }];
  });
  return handled;
}

describe('a consumer', () => {
  for (const method of ['consume', 'transform']) {
    it(`starts no handler for a partition that a heartbeat lacks: ${method}`, async (t) => {
      const group = new Group(2);
      const handled = await runMember(t, method, group, (heartbeat) => {
        group.assignment = [1];
        return heartbeat();
      });
      assert.deepEqual([handled, group.committed], [['0/0', '1/0', '1/1'], [0, 2]]);
    });

    it(`gives up a revoked partition without finishing its page: ${method}`, async (t) => {
      const group = new Group(2);
      const handled = await runMember(t, method, group, (heartbeat) => {
        group.revoke(0);
        return heartbeat();
      });
      assert.deepEqual([handled, group.revoking], [['0/0', '1/0', '1/1'], []]);
      assert.deepEqual(group.committed, [method === 'consume' ? 1 : 0, 2]);
      assert.deepEqual(group.results.map((result) => result.value), method === 'consume' ? [] : ['1/0', '1/1']);
    });
  }

  for (const [cause, clock] of Object.entries({ freeze: performance, suspension: Date })) {
    it(`drops its page after a ${cause}, and does not lower the offsets of a partition that it has regained`, async (t) => {
      const group = new Group(4);
      const handled = await runMember(t, 'consume', group, (heartbeat) => {
        const now = clock.now.bind(clock);
        t.mock.method(clock, 'now', () => now() + SESSION_MS);
        group.committed = [3, 3];
        return heartbeat();
      });
      assert.deepEqual([handled, group.committed], [['0/0', '0/3', '1/3'], [4, 4]]);
    });
  }

  it('commits within a page, while a handler runs', async (t) => {
    const group = new Group(3);
    const committed = deferred();
    const { ottla } = await startStub(t, (request) => {
      if (request.path === '/offset') committed.resolve(request.body.offsets);
      return group.respond(request);
    });
    const stop = new AbortController();

    await ottla.consume('t', { group: 'g', signal: stop.signal }, async ({ offset }) => {
      if (offset === 0) return;
      stop.abort();
      assert.deepEqual(await beforeAttemptTimeout(committed), [{ topic: 't', partition: 0, offset: 1 }]);
    });
  });

  for (const seed of [1, 2, 3]) {
    it(`skips nothing, and handles only what it owns, despite revocations and lost responses: seed ${seed}`, async (t) => {
      let state = seed;
      const random = (bound) => (state = (state * 48271) % 0x7fffffff) % bound;
      const group = new Group(40, 3);
      const stop = new AbortController();
      const handled = [0, 0];
      const { ottla } = await startStub(t, (request) => {
        const absent = range(2).find((partition) => ![...group.assignment, ...group.revoking].includes(partition));
        if (request.path === '/events' && group.revoking.length === 0 && random(3) === 0) {
          if (absent === undefined) group.revoke(random(2));
          else group.assignment.push(absent);
        }
        const fault = random(12);
        const reply = fault === 0 ? gatewayError() : group.respond(request);
        if (group.committed.some((offset, partition) => offset > handled[partition])) stop.abort('An unhandled event was committed.');
        if (group.committed.every((offset) => offset === group.endOffset)) stop.abort('done');
        return fault === 1 ? gatewayError() : reply;
      });

      await ottla.consume('t', { group: 'g', sessionTimeoutMs: SESSION_MS, signal: stop.signal }, ({ partition, offset }) => {
        assert.deepEqual([group.assignment.includes(partition), group.revoking], [true, []]);
        assert.ok(offset <= handled[partition], `${partition}/${handled[partition]} was skipped.`);
        handled[partition] = Math.max(handled[partition], offset + 1);
      });

      assert.equal(stop.signal.reason, 'done');
    });
  }
});
