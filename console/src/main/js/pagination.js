/** Lists that the server returns in pages. */

import { useLive, useReloadOn } from './live.js';
import { h, useEffect, useState } from './preact.js';
import { clusterColumn, Rows } from './table.js';
import { Loaded } from './ui.js';

/** The number of rows to request for one page. */
export const PAGE_SIZE = 25;

/**
 * A table that polls its current page. Give it a new `key` to return to the first page.
 *
 * @param {{label: string, columns: !Array<?>, keyOf: function(?): ?, empty: ?, revision: ?, intervalMs: (number|undefined),
 *   load: function(?string, !AbortSignal): !Promise<{rows: !Array<?>, next: ?string, warning: ?}>}} properties
 *   `load` receives the `next` of the previous page, or null; a change of `revision` reloads the page at once.
 *   A page that omits rows says so in `warning`, which also replaces the text for an empty page
 */
export function PagedTable({ label, columns, keyOf, empty, revision, intervalMs, load }) {
  const [cursors, setCursors] = useState([null]);
  const cursor = cursors[cursors.length - 1];
  const live = useLive((signal) => load(cursor, signal), [cursor], intervalMs);
  useReloadOn(live, revision);
  const next = live.value?.next;
  const isFirst = cursors.length === 1;
  const table = (rows) =>
    h(Rows, {
      label,
      columns: [...columns, ...clusterColumn(rows)],
      rows,
      keyOf,
      isShort: true,
      empty: isFirst ? empty : 'No more entries.',
    });
  return [
    h(Loaded, { live }, ({ rows, warning }) => [warning, (!warning || rows.length > 0) && table(rows)]),
    (next || !isFirst) &&
      h(
        'nav',
        { class: 'actions pager', 'aria-label': `Pages of ${label}` },
        h('button', { type: 'button', 'aria-disabled': isFirst, onClick: () => isFirst || setCursors(cursors.slice(0, -1)) }, 'Previous'),
        h('span', { class: 'muted', role: 'status' }, `Page ${cursors.length}`),
        h(
          'button',
          { type: 'button', 'aria-disabled': !next, onClick: () => next && next !== cursor && setCursors([...cursors, next]) },
          'Next',
        ),
      ),
  ];
}

/** A search box that reports its text on Enter, and when it is cleared. `children` are rendered next to it. */
export function SearchForm({ label, value = '', onSearch, children }) {
  const [typed, setTyped] = useState(value);
  useEffect(() => setTyped(value), [value]);
  const submit = (event) => {
    event.preventDefault();
    onSearch(typed.trim());
  };
  const onInput = (event) => {
    setTyped(event.target.value);
    if (event.target.value === '') {
      onSearch('');
    }
  };
  return h(
    'div',
    { class: 'toolbar' },
    h(
      'form',
      { role: 'search', 'aria-label': label, onSubmit: submit },
      h('input', { type: 'search', placeholder: label, 'aria-label': label, value: typed, onInput }),
      h('button', { type: 'submit' }, 'Find'),
    ),
    children,
  );
}
