/**
 * Tails a topic by short polling. Without TLS, a browser opens at most six connections per server across all tabs, so six streams or long
 * polls would block every other request.
 */

import { Problem, send } from './api.js';
import { parseEvents } from './json.js';

const POLL_INTERVAL_MS = 300;
const RETRY_DELAY_MS = 1000;

/** After a response of this length, the next poll is sent immediately, because more events are likely to be available. */
const LARGE_RESPONSE_CHARACTERS = 100_000;

/**
 * Tails a topic or one partition. A failed poll is retried from the same position, so no event is missed.
 *
 * @param {{cluster: string, topic: string, partition: string, filter: string, position: ?Object}} start `position` is the last position
 *   passed to a listener, or null to start at the end
 * @param {{onResponse: function(!EventsResponse, !Object, boolean): void, onError: function(!Error): void}} listener receives each
 *   response with the position after it and whether that is likely the end, and each error
 * @param {!AbortSignal} signal stops polling
 */
export async function follow(start, listener, signal) {
  const { cluster, topic, partition, filter } = start;
  const source = { cluster, topic, partition: partition || 'all' };
  let position = start.position ?? { from: 'latest' };
  while (!signal.aborted) {
    let delayMs = RETRY_DELAY_MS;
    try {
      const text = await (await send('GET', '/events', { query: { ...source, ...position, filter, max_events: 10_000 }, signal })).text();
      if (signal.aborted) {
        return;
      }
      const response = /** @type {!EventsResponse} */ (parseEvents(text));
      position = partition === '' ? { cursor: response.cursor } : { cursor: response.cursor, topic_id: response.topic_id };
      const isAtEnd = text.length < LARGE_RESPONSE_CHARACTERS && !response.scan_limit_reached;
      listener.onResponse(response, position, isAtEnd);
      delayMs = isAtEnd ? POLL_INTERVAL_MS : 0;
    } catch (problem) {
      if (signal.aborted) {
        return;
      }
      if (problem instanceof Problem && problem.code === 'offset_beyond_end') {
        // A rewind has truncated the partition, and new events reuse the offsets.
        position = { offset: problem.document.end_offset };
        continue;
      }
      listener.onError(problem);
      if (isPermanent(problem)) {
        return;
      }
    }
    await new Promise((resolve) => setTimeout(resolve, delayMs));
  }
}

/** Returns whether a retry would fail again. */
export function isPermanent(problem) {
  return problem instanceof Problem && problem.status >= 400 && problem.status < 500 && !problem.document.retriable;
}
