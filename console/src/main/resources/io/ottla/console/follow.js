/**
 * New events by polls that the server answers at once. A browser opens at most six connections to a server, for all of its tabs together.
 * Six streams, or six polls that wait, would hold up every other request.
 */

import { Problem, send } from './api.js';
import { parseEvents } from './json.js';

const POLL_PAUSE_MS = 300;
const RETRY_PAUSE_MS = 1000;

/** The next poll follows at once after an answer of this length, as more events may wait. */
const LONG_CHARACTERS = 100_000;

/**
 * Follows a topic, or one partition of it. A poll that fails is repeated from the same position, so no event is left out.
 *
 * @param {{cluster: string, topic: string, partition: string, position: ?Object}} start `position` is the last one that a listener was told;
 *   null begins at the end
 * @param {{answered: function(!EventsAnswer, !Object): void, problem: function(!Error): void}} listener is told each answer, and the
 *   position behind it
 * @param {!AbortSignal} signal ends the polls
 */
export async function follow(start, listener, signal) {
  const { cluster, topic, partition } = start;
  const source = partition === '' ? { cluster, topic, auto_commit: 'false' } : { cluster, topic, partition };
  let position = start.position ?? { from: 'latest' };
  while (!signal.aborted) {
    let pauseMs = RETRY_PAUSE_MS;
    try {
      const text = await (await send('GET', '/events', { query: { ...source, ...position, max_events: 10_000 }, signal })).text();
      if (signal.aborted) {
        return;
      }
      const answer = /** @type {!EventsAnswer} */ (parseEvents(text, 2));
      position = partition === '' ? { cursor: answer.cursor } : { offset: answer.next_offset, topic_id: answer.topic_id };
      listener.answered(answer, position);
      pauseMs = text.length < LONG_CHARACTERS ? POLL_PAUSE_MS : 0;
    } catch (problem) {
      if (signal.aborted) {
        return;
      }
      listener.problem(problem);
      if (isFinal(problem)) {
        return;
      }
    }
    await new Promise((resolve) => setTimeout(resolve, pauseMs));
  }
}

/** Returns whether the same poll would be refused again. A poll that was given up for a pause may come late, and supersede the next one. */
function isFinal(problem) {
  return problem instanceof Problem && problem.status >= 400 && problem.status < 500 && !problem.document.retriable && problem.code !== 'poll_superseded';
}
