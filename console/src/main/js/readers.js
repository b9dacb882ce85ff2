/** The consumer groups, queues and webhooks that read a topic. */

import { get, getAll } from './api.js';
import { pluralize } from './format.js';
import { GroupList } from './groups.js';
import { useLive } from './live.js';
import { h } from './preact.js';
import { bySeverity } from './queue-health.js';
import { QUEUE_COLUMNS, QUEUE_COUNT_COLUMNS } from './queues.js';
import { Rows } from './table.js';
import { Loaded, Section } from './ui.js';
import { WebhookList } from './webhooks.js';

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
