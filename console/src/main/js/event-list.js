/** The event table. */

import { eventRef, isTombstone, Tombstone } from './event.js';
import { decodeText, pluralize, time, truncate } from './format.js';
import { prettyPrint } from './json.js';
import { h } from './preact.js';
import { pushQuery, useRoute } from './route.js';
import { Notice } from './ui.js';

/** Keys and values are truncated to this length. */
const MAX_DISPLAY_CHARACTERS = 300;

/** An expanded value is truncated to this length. */
const MAX_EXPANDED_CHARACTERS = 3000;

/** Returns a single-line preview of the event's value. */
export function preview(event) {
  if (isTombstone(event)) {
    return h(Tombstone);
  }
  if (event.value_base64 !== undefined) {
    const prefix = event.value_base64.slice(0, 4 * MAX_DISPLAY_CHARACTERS);
    const text = decodeText(prefix, prefix.length < event.value_base64.length);
    return text === null ? h('i', null, `bytes ${prefix.slice(0, MAX_DISPLAY_CHARACTERS)}`) : truncate(text, MAX_DISPLAY_CHARACTERS);
  }
  const parts = truncate(event.value ?? JSON.stringify(event.value_text ?? null), MAX_DISPLAY_CHARACTERS).split(/([{,]"[\w-]+":)/);
  return parts.map((part, index) => (index % 2 === 0 ? part : h('span', { class: 'muted' }, part))); // dim the field names
}

/** Returns the event's value on several lines. */
function expanded(event) {
  if (isTombstone(event) || event.value === undefined) {
    return preview(event);
  }
  return truncate(event.value.length > MAX_EXPANDED_CHARACTERS ? event.value : prettyPrint(event.value), MAX_EXPANDED_CHARACTERS);
}

/** A table of events; clicking a row opens its details. The header shows the first date, and a row shows a date only when it changes. */
export function EventList({ events, label }) {
  const isExpanded = useRoute().query.expand === 'true';
  if (events.length === 0) {
    return null;
  }
  const dayAt = (index) => time(events[Math.max(0, index)].timestamp).split(' ')[0];
  const headings = [`time, ${dayAt(0)}`, 'key', 'value', 'partition / offset'];
  return h(
    'div',
    { class: 'rows', tabIndex: 0, role: 'group', 'aria-label': label },
    h(
      'table',
      { class: isExpanded ? 'events expanded' : 'events', 'aria-label': label },
      h(
        'thead',
        null,
        h(
          'tr',
          null,
          headings.map((name, index) => h('th', { scope: 'col', class: index === 3 ? 'number' : '' }, name)),
        ),
      ),
      h(
        'tbody',
        null,
        events.map((event, index) => h(Row, { key: eventRef(event), event, isExpanded, previousDay: dayAt(index - 1) })),
      ),
    ),
  );
}

function Row({ event, isExpanded, previousDay }) {
  const [day, clock] = time(event.timestamp).split(' ');
  return h(
    'tr',
    { onClick: () => pushQuery({ event: eventRef(event) }) },
    h('td', { class: 'time' }, h('span', { class: day === previousDay ? 'visually-hidden' : 'day' }, `${day} `), clock),
    h(
      'td',
      { class: 'text key', dir: 'auto' },
      event.key_base64 === undefined ? truncate(event.key ?? '', MAX_DISPLAY_CHARACTERS) : h('i', null, `bytes ${event.key_base64}`),
    ),
    h('td', { class: 'text value', dir: 'auto' }, isExpanded ? expanded(event) : preview(event)),
    h(
      'td',
      { class: 'number' },
      h(
        'button',
        { type: 'button', class: 'plain link', 'aria-label': `Open event ${event.partition} / ${event.offset}` },
        `${event.partition} / ${event.offset}`,
      ),
    ),
  );
}

/** Warns about events that are not shown because the filter expression failed on them. */
export function FilterErrors({ count }) {
  return (
    count > 0 &&
    h(
      Notice,
      { tone: 'warning' },
      `The filter failed on ${pluralize(count, 'event')}, for example because a field has the wrong type. Such events do not match.`,
    )
  );
}
