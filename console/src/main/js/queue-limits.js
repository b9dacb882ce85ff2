/** The rate limit, the priorities and the fair turns of a queue or webhook: their inputs, and the reasons for which jobs wait. */

import { duration, number, pluralize, timeToSecond } from './format.js';

const TURNS = [
  { value: 'false', label: 'Oldest job first' },
  { value: 'true', label: 'Keys take turns' },
];

function parseRate(text) {
  if (text.trim() === '') {
    return null;
  }
  const match = /^\s*(\d+)\s*\/\s*(\d+(?:\.\d+)?)\s*s?\s*$/.exec(text);
  if (!match) {
    throw new Error('Write the rate limit as jobs/seconds, such as 100/60.');
  }
  return { jobs: Number(match[1]), per_ms: Math.round(Number(match[2]) * 1000) };
}

function parsePriorities(text) {
  const entries = text
    .split(',')
    .filter((entry) => entry.trim() !== '')
    .map((entry) => /^\s*([^\s=]+)\s*=\s*(-?\d+)\s*$/.exec(entry));
  if (entries.includes(null)) {
    throw new Error('Write each priority as topic=number, such as resets=1.');
  }
  return Object.fromEntries(entries.map(([, topic, priority]) => [topic, Number(priority)]));
}

function formatPriorities(priorities) {
  return Object.entries(priorities)
    .map(([topic, priority]) => `${topic}=${priority}`)
    .join(', ');
}

function maximumField(name, label, hint) {
  const parse = (text) => (text === '' ? null : Number(text));
  return { name, label, isHalfWidth: true, parse, input: { type: 'number', min: 1, placeholder: 'None', hint } };
}

/** The inputs of a command for these settings. An empty one removes its setting. */
export const LIMIT_FIELDS = [
  {
    name: 'rate_limit',
    label: 'Rate limit',
    isHalfWidth: true,
    format: ({ jobs, per_ms }) => `${jobs}/${per_ms / 1000}`,
    parse: parseRate,
    input: { placeholder: 'None', hint: 'Jobs/seconds, such as 100/60.' },
  },
  maximumField('max_in_flight', 'Maximum in flight', 'Over all workers and nodes.'),
  {
    name: 'priorities',
    label: 'Priorities',
    format: formatPriorities,
    parse: parsePriorities,
    input: { placeholder: 'resets=1, newsletters=-1', hint: 'By topic. Higher ones are served first, and the default is 0.' },
  },
  {
    name: 'fair',
    label: 'Fair turns',
    isHalfWidth: true,
    parse: (text) => text === 'true',
    input: { options: TURNS, hint: 'Only for a queue without order.' },
  },
  { ...maximumField('max_per_key', 'Maximum per key', 'Jobs in flight.'), isShown: ({ fair }) => fair === 'true' },
];

function rateText({ jobs, per_ms }) {
  return `${pluralize(jobs, 'job')} in ${duration(per_ms)}`;
}

/** Returns the items for a `PropertyList` of those settings that a queue has. */
export function limitProperties(queue) {
  const priorities = formatPriorities(queue.priorities);
  return [
    queue.rate_limit && ['Rate limit', rateText(queue.rate_limit)],
    queue.max_in_flight && ['Maximum in flight', number(queue.max_in_flight)],
    priorities && ['Priorities', priorities],
    queue.fair && ['Fair turns', queue.max_per_key ? `By key, up to ${number(queue.max_per_key)} in flight` : 'By key'],
  ].filter(Boolean);
}

/** Returns sentences that say why due jobs wait. */
export function reasonsToWait(queue) {
  const cause = queue.throttled_by;
  return [
    cause === 'rate_limit' && `Due jobs wait for the rate limit of ${rateText(queue.rate_limit)}.`,
    cause === 'max_in_flight' && `Due jobs wait because the maximum of ${number(queue.max_in_flight)} in flight is reached.`,
    cause === 'hold' && `A worker holds the queue until ${timeToSecond(queue.held_until)}.`,
    cause && queue.ready > 0 && formatPriorities(queue.priorities) && 'Topics with a higher priority go first.',
    queue.blocked_keys.length > 0 &&
      (queue.fair ? 'Blocked jobs wait for the turn of their key.' : 'Blocked jobs wait for an earlier job of their key.'),
  ].filter(Boolean);
}

/** Returns a sentence to append to the result of making jobs due, if they cannot run yet. */
export function whilePaused(queue) {
  return queue.paused ? ` Nothing is delivered until ${queue.name} is resumed.` : '';
}
