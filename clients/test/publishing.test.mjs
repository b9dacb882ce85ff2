// Tests the concurrent publishes of the Node client against stub servers.
import assert from 'node:assert/strict';
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { describe } from 'node:test';
import { it, never, problem, range, startStub, stored } from './stub-server.mjs';

describe('concurrent publishes', () => {
  const valuesOf = (requests) => requests.map(({ body }) => body.events.map((event) => event.value).join('')).sort();

  /** Starts a stub whose client has had a response, and so knows whether it is instrumented. */
  async function startUsedStub(t, respond) {
    const stub = await startStub(t, respond);
    await stub.ottla.publish('t', {});
    stub.requests.length = 0;
    return stub;
  }

  it('share a request unless their topics, ids or signals differ', async (t) => {
    const { ottla, requests } = await startUsedStub(t, stored);
    const calls = [['t'], ['t'], ['t'], ['other'], ['t', 'a'], ['t', 'b'], ['t', undefined, new AbortController().signal]];

    const receipts = await Promise.all(calls.map(([topic, id, signal], value) => ottla.publish(topic, { id, value }, { signal })));

    assert.deepEqual(valuesOf(requests), ['0', '12', '3', '45', '6']);
    assert.deepEqual(receipts.map(({ topic, offset }) => topic + offset), ['t0', 't0', 't1', 'other0', 't0', 't1', 't0']);
    assert.ok(requests.every(({ body, query }) => query.has('trace') === body.events.length > 1));
  });

  it('keep delayed events apart, so that their limit holds up no others', async (t) => {
    const { ottla, requests } = await startUsedStub(t, stored);
    const events = [{}, {}, { delay_ms: 60_000 }, { due_at: new Date() }, { delay_ms: 0 }];

    await Promise.all(events.map((event, value) => ottla.publish('t', { ...event, value })));

    assert.deepEqual(valuesOf(requests), ['0', '14', '23']);
  });

  it('fail alone, and wait for no earlier request', async (t) => {
    const { ottla } = await startUsedStub(t, (request) => {
      const values = request.body.events.map((event) => event.value);
      return values.includes('slow') ? never() : values.includes('bad') ? problem(400, 'invalid_request', false) : stored(request);
    });
    const cancel = new AbortController();
    const slow = ottla.publish('t', { value: 'slow' }, { signal: cancel.signal });

    const results = await Promise.allSettled([...[1, 'bad', 2].map((value) => ottla.publish('t', { value })), ottla.publish(NaN, {})]);

    assert.deepEqual(results.map(({ reason }) => reason?.name), [undefined, 'OttlaError', undefined, 'TypeError']);
    cancel.abort();
    await assert.rejects(slow, { name: 'AbortError' });
  });

  it('keep their own requests if instrumentation adds a trace context', async (t) => {
    const addTrace = ({ request }) => request.setHeader('traceparent', 'span');
    subscribe('http.client.request.created', addTrace);
    t.after(() => unsubscribe('http.client.request.created', addTrace));
    const { ottla, requests } = await startUsedStub(t, stored);

    await Promise.all(range(3).map((value) => ottla.publish('t', { value })));

    assert.deepEqual(valuesOf(requests), ['0', '1', '2']);
  });
});
