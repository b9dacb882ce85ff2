/** Open transactions that block the readers of a topic. */

import { get, pathOf, sendJson } from './api.js';
import { time } from './format.js';
import { useAction, useLive } from './live.js';
import { canOperate } from './permissions.js';
import { h, useState } from './preact.js';
import { Dialog, Form, Notice } from './ui.js';

/** Younger transactions are hidden. Most complete within this time, and their notices would only flicker. */
const SHOWN_AFTER_MS = 3000;

/** Shows a notice for each transaction that holds back the topic's last stable offset. */
export function OpenTransactions({ cluster, topic }) {
  const live = useLive((signal) => get(pathOf('transaction'), { cluster }, signal), [cluster]);
  const [selected, setSelected] = useState(null);
  const [abort, state] = useAction(async () => {
    await sendJson('DELETE', `${pathOf('transaction', selected)}?cluster=${encodeURIComponent(cluster)}`);
    setSelected(null);
    live.reload();
  });
  const open = (live.value?.transactions ?? []).filter(({ since, partitions }) => Date.now() - Date.parse(since) > SHOWN_AFTER_MS && partitions.some((one) => one.topic === topic));
  return [
    open.map(({ transactional_id: id, since }) =>
      h(
        Notice,
        { kind: 'warning', key: id },
        `Readers are blocked by the transaction of ${id}, open since ${time(Date.parse(since))}. `,
        canOperate() && h('button', { type: 'button', onClick: () => setSelected(id) }, `Abort ${id}`),
      ),
    ),
    selected &&
      h(
        Dialog,
        { title: `Abort the transaction of ${selected}`, onClose: () => setSelected(null) },
        h(Form, { submitLabel: 'Abort transaction', kind: 'danger', run: abort, state }, h('p', null, 'Its events will be discarded in all topics. Its producer will be fenced and must be restarted.')),
      ),
  ];
}
