/** The health and backlog of queues and webhooks, individually and in total. */

import { get, getAll } from './api.js';
import { useLive } from './live.js';

/** The labels of a queue's or webhook's status, most severe first. */
export const CONDITIONS = [
  { name: 'no_topic', tone: 'error', text: 'No topic' },
  { name: 'losing_events', tone: 'error', text: 'Losing events' },
  { name: 'suspended', tone: 'error', text: 'Suspended' },
  { name: 'down', tone: 'error', text: 'Down' },
  { name: 'stalled', tone: 'error', text: 'Stalled' },
  { name: 'unreadable', tone: 'error', text: 'Unreadable' },
  { name: 'failing', tone: 'error', text: 'Failing' },
  { name: 'no_workers', tone: 'warning', text: 'No workers' },
  { name: 'blocked', tone: 'warning', text: 'Blocked' },
  { name: 'throttled', tone: 'warning', text: 'Throttled' },
  { name: 'dead_letters', tone: 'warning', text: 'Dead letters' },
  { name: 'retrying', tone: 'warning', text: 'Retrying' },
  { name: 'paused', tone: 'idle', text: 'Paused' },
  { name: 'open_transaction', tone: 'idle', text: 'Open transaction' },
  { name: 'limited', tone: 'idle', text: 'Limited' },
  { name: 'ok', tone: 'good', text: 'Healthy' },
];

/** Returns the label of a webhook's `condition`, or of a queue's `status`. The label “Throttled” is for a problem of an endpoint. */
export function conditionOf(queue) {
  const name = queue.condition ?? (queue.status === 'throttled' ? 'limited' : queue.status);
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
