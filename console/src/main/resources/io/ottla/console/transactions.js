/** The open transactions for which a topic's readers wait. */

import { h, useState } from './preact.js';
import { change, get, pathOf } from './api.js';
import { time } from './format.js';
import { useAction, useLive } from './live.js';
import { mayOperate } from './rights.js';
import { Dialog, Form, Notice } from './ui.js';

/** Most transactions end sooner, and would only flicker. */
const SHOWN_AFTER_MS = 3000;

/** A notice for each transaction that holds the topic's readers back; nothing if there is none. */
export function OpenTransactions({ cluster, topic }) {
  const live = useLive((signal) => get(pathOf('transaction'), { cluster }, signal), [cluster]);
  const [chosen, choose] = useState(null);
  const [abort, state] = useAction(async () => {
    await change('DELETE', `${pathOf('transaction', chosen)}?cluster=${encodeURIComponent(cluster)}`);
    choose(null);
    live.reload();
  });
  const open = (live.value?.transactions ?? []).filter(({ since, partitions }) => Date.now() - Date.parse(since) > SHOWN_AFTER_MS && partitions.some((one) => one.topic === topic));
  return [
    open.map(({ transactional_id: id, since }) =>
      h(
        Notice,
        { kind: 'warning', key: id },
        `Readers wait for the transaction of ${id}, which is open since ${time(Date.parse(since))}. `,
        mayOperate() && h('button', { type: 'button', onClick: () => choose(id) }, `Abort ${id}`),
      ),
    ),
    chosen &&
      h(
        Dialog,
        { title: `Abort the transaction of ${chosen}`, onClose: () => choose(null) },
        h(Form, { send: 'Abort transaction', kind: 'danger', run: abort, state }, h('p', null, 'Its events are dropped in all topics, and its producer has to start again.')),
      ),
  ];
}
