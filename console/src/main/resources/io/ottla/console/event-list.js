/** Events in a table. */

import { h, useState } from './preact.js';
import { EventDialog, Tombstone, isTombstone } from './event.js';
import { textOf, time } from './format.js';

/** A key or value is cut to this length in a table. */
const SHOWN_CHARACTERS = 300;

/** Returns what is stored as the event's value, as one line. */
function preview(event) {
  if (isTombstone(event)) {
    return h(Tombstone);
  }
  if (event.value_base64 !== undefined) {
    const beginning = event.value_base64.slice(0, 4 * SHOWN_CHARACTERS);
    const text = textOf(beginning, beginning.length < event.value_base64.length);
    return text === null ? h('i', null, `bytes ${beginning.slice(0, SHOWN_CHARACTERS)}`) : cut(text);
  }
  return cut(event.value ?? JSON.stringify(event.value_text ?? null));
}

function cut(text) {
  return text.length > SHOWN_CHARACTERS ? `${text.slice(0, SHOWN_CHARACTERS)}…` : text;
}

/** Events in a table; each opens in full. */
export function EventList({ events, cluster, topic, label }) {
  const [opened, setOpened] = useState(null);
  return [
    events.length > 0 &&
      h(
        'div',
        { class: 'rows', tabIndex: 0, role: 'group', 'aria-label': label },
        h(
          'table',
          { class: 'events', 'aria-label': label },
          h(
            'thead',
            null,
            h(
              'tr',
              null,
              ['time', 'partition', 'offset', 'key', 'value'].map((name) => h('th', { scope: 'col', key: name, class: name === 'offset' ? 'number' : '' }, name)),
            ),
          ),
          h(
            'tbody',
            null,
            events.map((event) =>
              h(
                'tr',
                { key: `${event.partition}-${event.offset}`, onClick: () => setOpened(event) },
                h('td', { class: 'time' }, time(event.timestamp)),
                h('td', null, event.partition),
                h('td', { class: 'number' }, h('button', { type: 'button', class: 'plain link', onClick: () => setOpened(event), 'aria-label': `Open event ${event.partition}/${event.offset}` }, event.offset)),
                h('td', { class: 'text', dir: 'auto' }, event.key !== undefined && event.key !== null ? cut(event.key) : (event.key_base64 !== undefined ? h('i', null, `bytes ${event.key_base64}`) : '')),
                h('td', { class: 'text', dir: 'auto' }, preview(event)),
              ),
            ),
          ),
        ),
      ),
    opened && h(EventDialog, { event: opened, cluster, topic, onClose: () => setOpened(null) }),
  ];
}
