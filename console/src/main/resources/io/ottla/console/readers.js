/** The consumer groups, queues and webhooks that read a topic. */

import { get, getAll } from './api.js';
import { pluralize } from './format.js';
import { GroupList } from './groups.js';
import { useLive } from './live.js';
import { h } from './preact.js';
import { backlogOf, bySeverity } from './queue-health.js';
import { QUEUE_COLUMNS, QUEUE_COUNT_COLUMNS } from './queues.js';
import { Rows } from './table.js';
import { Loaded, Notice, Section } from './ui.js';
import { WebhookList } from './webhooks.js';

/** The maximum number of queues that a warning names. */
const MAX_NAMES = 5;

/** Polls the queues of a topic, with their counts in that topic, and the number of its webhooks. */
function useQueueReaders(cluster, topic) {
  return useLive(async (signal) => {
    const [{ queues }, { total }] = await Promise.all([
      getAll('/queue', 'queues', { cluster, topic, webhooks: false }, signal),
      get('/webhook', { cluster, topic, view: 'summary' }, signal),
    ]);
    return { queues: bySeverity(queues).map((queue) => ({ ...queue, ...queue.by_topic[topic] })), webhookCount: total };
  }, []);
}

/** Lists everything that reads a topic. */
export function Readers({ cluster, topic }) {
  const live = useQueueReaders(cluster, topic);
  const { queues = [], webhookCount = 0 } = live.value ?? {};
  return [
    h(Loaded, { live }, () =>
      h(
        'p',
        { class: 'hint' },
        `${pluralize(queues.length, 'queue')} and ${pluralize(webhookCount, 'webhook')} read this topic, in addition to any consumer groups.`,
      ),
    ),
    queues.length > 0 &&
      h(
        Section,
        { title: 'Queues' },
        h(Rows, { label: 'Queues', columns: [...QUEUE_COLUMNS, ...QUEUE_COUNT_COLUMNS], rows: queues, keyOf: (queue) => queue.name }),
      ),
    h(Section, { title: 'Consumer groups' }, h(GroupList, { cluster, topic })),
    webhookCount > 0 && h(Section, { title: 'Webhooks' }, h(WebhookList, { cluster, topic })),
  ];
}

/** Warns about the work that queues and webhooks lose if a topic is deleted. */
export function ReaderLosses({ cluster, topic }) {
  const live = useQueueReaders(cluster, topic);
  return h(Loaded, { live }, ({ queues, webhookCount }) => {
    const total = (countOf, noun) =>
      pluralize(
        queues.reduce((sum, queue) => sum + countOf(queue), 0),
        noun,
      );
    const names =
      queues
        .slice(0, MAX_NAMES)
        .map((queue) => queue.name)
        .join(', ') + (queues.length > MAX_NAMES ? ', …' : '');
    const losses = `${total(backlogOf, 'pending job')}, ${total((queue) => queue.scheduled, 'scheduled job')} and ${total((queue) => queue.dead, 'dead letter')}`;
    return [
      queues.length > 0 && h(Notice, { tone: 'warning' }, `${pluralize(queues.length, 'queue')} (${names}) will lose ${losses}.`),
      webhookCount > 0 &&
        h(Notice, { tone: 'warning' }, `${pluralize(webhookCount, 'webhook')} will lose all undelivered events of this topic.`),
    ];
  });
}
