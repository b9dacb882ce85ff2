/** The health and backlog of queues and webhooks, individually and in total. */

import { get, getAll } from './api.js';
import { pluralize } from './format.js';
import { useLive } from './live.js';
import { h } from './preact.js';
import { link } from './route.js';
import { HealthStatus } from './ui.js';

/**
 * The conditions of a queue or webhook by their API names, most severe first. The overview reports those with `singular` and
 * `plural`, which complete a sentence. Those with `isLoss` take precedence over the state of an endpoint.
 */
export const CONDITIONS = [
  {
    name: 'no_topic',
    isLoss: true,
    tone: 'error',
    text: 'No topic',
    singular: 'has no topic',
    plural: 'have no topic',
    explanation: 'None of its topics exists. Restore or create a topic, or choose other topics.',
  },
  {
    name: 'losing_events',
    isLoss: true,
    tone: 'error',
    text: 'Losing events',
    singular: 'is losing events',
    plural: 'are losing events',
    explanation:
      'Unfinished events expired or were dropped in the last hour. Check for deleted topics, retention, lost segments and cluster limits.',
  },
  {
    name: 'filter_failing',
    isLoss: true,
    tone: 'error',
    text: 'Filter failing',
    singular: 'has a failing filter',
    plural: 'have failing filters',
    explanation: 'The filter has failed on all recent events. Correct it, and then deliver the skipped events under Settings.',
  },
  {
    name: 'suspended',
    tone: 'error',
    text: 'Suspended',
    singular: 'is suspended',
    plural: 'are suspended',
    explanation: 'A server is in safe mode. Delivery continues when it is restarted without that setting.',
  },
  {
    name: 'down',
    tone: 'error',
    text: 'Down',
    singular: 'is down',
    plural: 'are down',
    explanation: 'The endpoint is unavailable, so it is only probed from time to time. A successful test resumes delivery at once.',
  },
  {
    name: 'stalled',
    tone: 'error',
    text: 'Stalled',
    singular: 'is stalled',
    plural: 'are stalled',
    explanation:
      'Waiting events fill the available memory, so later events are not delivered. Clear a blocked key, or cancel waiting events.',
  },
  {
    name: 'unreadable',
    tone: 'error',
    text: 'Unreadable',
    singular: 'cannot read some of its events',
    plural: 'cannot read some of their events',
    explanation: 'The bucket has failed to supply offloaded events in the last minute. They are delivered once it is available again.',
  },
  {
    name: 'failing',
    tab: 'retrying',
    tone: 'error',
    text: 'Failing',
    singular: 'is failing',
    plural: 'are failing',
    explanation: 'Events are being retried, and none has succeeded in the last five minutes.',
  },
  {
    name: 'no_workers',
    tone: 'warning',
    text: 'No workers',
    singular: 'has no workers',
    plural: 'have no workers',
    explanation: 'Jobs are ready, but no worker has asked for one in the last minute.',
  },
  {
    name: 'blocked',
    tone: 'warning',
    text: 'Blocked',
    singular: 'is blocked',
    plural: 'are blocked',
    explanation: 'A failed or scheduled event holds up the later events of its partition.',
  },
  {
    name: 'throttled',
    tone: 'warning',
    text: 'Throttled',
    singular: 'is throttled',
    plural: 'are throttled',
    explanation: 'The endpoint asked for a delay with a Retry-After header.',
  },
  { name: 'dead_letters', tone: 'warning', text: 'Dead letters', singular: 'has dead letters', plural: 'have dead letters', tab: 'dead' },
  { name: 'retrying', tone: 'warning', text: 'Retrying' },
  {
    name: 'paused',
    tone: 'idle',
    text: 'Paused',
    singular: 'is paused',
    plural: 'are paused',
    explanation: 'Delivery is paused. Events wait for as long as their topic retains them.',
  },
  {
    name: 'open_transaction',
    tone: 'idle',
    text: 'Open transaction',
    explanation: 'Jobs wait for a Kafka transaction to end. They count as blocked, and are listed once it has ended.',
  },
  { name: 'ok', tone: 'good', text: 'Healthy' },
];

/** Returns the condition of a queue or webhook. It is the same as in `GET /webhook?condition=`. */
export function conditionOf(queue) {
  const isLoss = CONDITIONS.some((condition) => condition.isLoss && condition.name === queue.status);
  const name = queue.state && queue.state !== 'sending' && !isLoss ? queue.state : queue.status;
  return CONDITIONS.find((condition) => condition.name === name) ?? { name, tone: 'warning', text: name };
}

/** Returns the number of unfinished events, not counting scheduled events and dead letters. */
export function backlogOf(counts) {
  return counts.ready + counts.in_flight + counts.retrying + counts.blocked + counts.unscanned;
}

/** Returns a rank by which the queues that need attention sort first. */
export function severityOf(queue) {
  return CONDITIONS.indexOf(conditionOf(queue));
}

/** Sorts queues by severity, and then by name. */
export function bySeverity(queues) {
  return [...queues].sort((one, other) => severityOf(one) - severityOf(other) || one.name.localeCompare(other.name));
}

/** Polls all queues, and a summary of the webhooks, whose size does not depend on their number. */
export function useQueueHealth(cluster = '') {
  const load = async (signal) => {
    const [{ queues }, { total, summary }] = await Promise.all([
      getAll('/queue', 'queues', { cluster, webhooks: false }, signal),
      get('/webhook', { cluster, view: 'summary' }, signal),
    ]);
    return { queues: bySeverity(queues), webhooks: { total, ...summary } };
  };
  return useLive(load, [cluster], 10_000);
}

/** Returns the topics with the lag of their slowest group, queue or webhook. `health` is the value of `useQueueHealth`, or null. */
export function withQueueLag(topics, health) {
  const lags = new Map(Object.entries(health?.webhooks.lag_by_topic ?? {}));
  for (const queue of health?.queues ?? []) {
    for (const [topic, counts] of Object.entries(queue.by_topic)) {
      const key = `${queue.cluster}/${topic}`;
      lags.set(key, Math.max(lags.get(key) ?? 0, backlogOf(counts)));
    }
  }
  return topics.map((topic) => {
    const lag = lags.get(`${topic.cluster}/${topic.name}`);
    return lag === undefined ? topic : { ...topic, lag: Math.max(lag, topic.lag ?? 0) };
  });
}

/** Shows a linked message for each condition that needs attention. `live` is the result of `useQueueHealth`. */
export function QueueHealth({ live }) {
  if (live.problem) {
    return live.problem.status !== 403 && h(HealthStatus, { tone: 'warning' }, 'The health of queues and webhooks is unknown.');
  }
  if (!live.value) {
    return null;
  }
  return CONDITIONS.filter((condition) => condition.singular).map(({ name, tone, text, singular, plural, tab = 'ready' }) => {
    const message = (href, sentence) => h(HealthStatus, { tone }, h('a', { href }, sentence));
    const queues = live.value.queues.filter((queue) => queue.status === name);
    const webhooks = live.value.webhooks.conditions[name] ?? 0;
    return [
      queues.length === 1 && message(link(['queue', queues[0].cluster, queues[0].name, tab]), `Queue "${queues[0].name}" ${singular}.`),
      queues.length > 1 && message(link(['queues'], { find: text }), `${pluralize(queues.length, 'queue')} ${plural}.`),
      webhooks > 0 &&
        message(link(['webhooks'], { condition: name }), `${pluralize(webhooks, 'webhook')} ${webhooks === 1 ? singular : plural}.`),
    ];
  });
}
