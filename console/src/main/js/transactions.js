/** Open transactions that block the readers of a topic. */

import { getAll, pathOf, sendDelete } from './api.js';
import { useCommands } from './commands.js';
import { planned } from './confirmation.js';
import { msSince, time } from './format.js';
import { useLive } from './live.js';
import { canOperate } from './permissions.js';
import { h } from './preact.js';
import { Notice } from './ui.js';

/** Younger transactions are hidden. Most complete within this time, and their notices would only flicker. */
const SHOWN_AFTER_MS = 3000;

/** Shows a notice for each transaction that holds back the topic's last stable offset. */
export function OpenTransactions({ cluster, topic }) {
  const live = useLive((signal) => getAll('/transaction', 'transactions', { cluster }, signal), [cluster]);
  const commands = useCommands(live.reload);
  const abort = (id) => ({
    title: `Abort the transaction of ${id}`,
    text: 'Its events will be discarded in all topics. Its producer will be fenced and must be restarted.',
    submitLabel: 'Abort transaction',
    kind: 'danger',
    ...planned(
      (guard) => sendDelete(pathOf('transaction', id), { cluster, ...guard }),
      () => '',
    ),
  });
  const open = (live.value?.transactions ?? []).filter(
    ({ since, partitions }) => msSince(since) > SHOWN_AFTER_MS && partitions.some((one) => one.topic === topic),
  );
  return [
    open.map(({ transactional_id: id, since }) =>
      h(
        Notice,
        { tone: 'warning', key: id },
        `Readers are blocked by the transaction of ${id}, open since ${time(since)}. `,
        canOperate() && commands.button(`Abort ${id}`, abort(id)),
      ),
    ),
    commands.output,
  ];
}
