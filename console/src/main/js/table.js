/** A sortable, searchable table. Only the visible rows are rendered, so that 10,000 rows scroll smoothly. */

import { number } from './format.js';
import { h, useMemo, useRef, useState } from './preact.js';
import { updateQuery, useRoute } from './route.js';

const ROW_PIXELS = 40;
const OVERSCAN_ROWS = 20;

/** Natural sort order: t-9 precedes t-10. */
const COLLATOR = new Intl.Collator('en', { numeric: true });

/**
 * A column definition. `name` identifies it in URLs, and is the default for `title`. `value` returns the sort key: a number, a string or
 * null. A cell shows `show(row)`, or else `format(value)`, or else the value. Numeric columns sort in descending order first. Minor columns
 * are hidden on narrow screens. A flexible column takes the remaining width. A column of actions holds buttons, and has no visible heading.
 *
 * @typedef {{name: string, title: (string|undefined), value: ((function(?): ?)|undefined), show: ((function(?): ?)|undefined),
 *   format: ((function(?): string)|undefined), isNumber: (boolean|undefined), isMinor: (boolean|undefined),
 *   isFlexible: (boolean|undefined), isActions: (boolean|undefined)}}
 */
let Column;

/**
 * A table whose sort order and search text are stored in the URL parameters `sort` and `find`. A view can therefore contain only one.
 *
 * @param {{label: string, columns: !Array<!Column>, rows: !Array<?>, keyOf: function(?): ?, defaultSort: (string|undefined),
 *   search: ((function(?): string)|undefined), empty: ?, children: ?}} properties
 *   `defaultSort` applies if the URL has no sort order, e.g. `name` or `-lag`; `search` returns a row's searchable text;
 *   `children` are rendered next to the search box
 */
export function Table({ label, columns, rows, keyOf, defaultSort = '', search, empty = 'No entries.', children }) {
  const { query } = useRoute();
  const sort = query.sort ?? defaultSort;
  const find = search ? (query.find ?? '') : '';
  const shown = useMemo(() => sorted(filtered(rows, search, find), columns, sort), [rows, columns, sort, find]);
  return h(
    'div',
    { class: 'table' },
    search &&
      h(
        'div',
        { class: 'find' },
        h('input', {
          type: 'search',
          placeholder: 'Search',
          'aria-label': `Search in ${label}`,
          value: find,
          onInput: (event) => updateQuery({ find: event.target.value }),
        }),
        h('span', { role: 'status' }, find ? `${number(shown.length)} of ${number(rows.length)}` : `${number(rows.length)} total`),
        children,
      ),
    h(Rows, { label, columns, rows: shown, keyOf, sort, empty: find ? `Nothing matches “${find}”.` : empty }),
  );
}

function filtered(rows, search, find) {
  const term = find.toLowerCase();
  return term ? rows.filter((row) => search(row).toLowerCase().includes(term)) : rows;
}

function sorted(rows, columns, sort) {
  const column = columns.find((each) => each.name === sort.replace(/^-/, ''));
  if (!column?.value) {
    return rows;
  }
  const direction = sort.startsWith('-') ? -1 : 1;
  const valued = rows.map((row) => ({ row, value: column.value(row) ?? null }));
  valued.sort(({ value: left }, { value: right }) => {
    if (left === null || right === null) {
      return (left === null ? 1 : 0) - (right === null ? 1 : 0);
    }
    return direction * (typeof left === 'string' ? COLLATOR.compare(left, String(right)) : left - right);
  });
  return valued.map(({ row }) => row);
}

/** Returns a cluster column if the rows span several clusters, otherwise an empty list. */
export function clusterColumn(rows) {
  return rows.some((row) => row.cluster !== rows[0].cluster) ? [{ name: 'cluster', value: (row) => row.cluster }] : [];
}

function cellOf({ show, value, format }, row) {
  if (show) {
    return show(row);
  }
  return format ? format(value(row)) : value(row);
}

function classOf(column) {
  return [column.isNumber && 'number', column.isMinor && 'minor', column.isFlexible && 'flexible', column.isActions && 'buttons']
    .filter(Boolean)
    .join(' ');
}

/**
 * Renders rows in the given order. Without `sort`, the headers are not clickable, and a view can contain several such tables. With `isShort`,
 * all rows are rendered, so their height may vary, and narrow screens show each row on several lines. `empty` is shown instead of a
 * table without rows.
 */
export function Rows({ empty, ...table }) {
  return table.rows.length === 0 && empty ? h('p', { class: 'empty' }, empty) : h(VisibleRows, table);
}

function VisibleRows({ label, columns, rows, keyOf, sort, isShort }) {
  const [top, setTop] = useState(0);
  const container = useRef(null);
  const height = container.current?.clientHeight || 800;
  const from = Math.max(0, Math.floor(top / ROW_PIXELS) - OVERSCAN_ROWS);
  const to = isShort ? rows.length : Math.min(rows.length, Math.ceil((top + height) / ROW_PIXELS) + OVERSCAN_ROWS);
  return h(
    'div',
    {
      class: isShort ? 'rows short' : 'rows',
      ref: container,
      tabIndex: 0,
      role: 'group',
      'aria-label': label,
      onScroll: (event) => setTop(event.currentTarget.scrollTop),
    },
    h(
      'table',
      { 'aria-rowcount': rows.length + 1, 'aria-label': label },
      h(
        'thead',
        null,
        h(
          'tr',
          { 'aria-rowindex': 1 },
          columns.map((column) => h(Heading, { key: column.name, column, sort })),
        ),
      ),
      h(
        'tbody',
        null,
        h(Spacer, { rows: from }),
        rows.slice(from, to).map((row, index) =>
          h(
            'tr',
            { key: keyOf(row), 'aria-rowindex': from + index + 2 },
            columns.map((column) =>
              h('td', { key: column.name, class: classOf(column), 'data-label': column.title ?? column.name }, cellOf(column, row)),
            ),
          ),
        ),
        h(Spacer, { rows: rows.length - to }),
      ),
    ),
  );
}

/** A spacer with the height of the rows that are not rendered. */
function Spacer({ rows }) {
  return rows > 0 && h('tr', { 'aria-hidden': true, class: 'space' }, h('td', { style: { height: `${rows * ROW_PIXELS}px` } }));
}

function Heading({ column, sort }) {
  if (column.isActions) {
    return h('th', { scope: 'col', class: classOf(column) }, h('span', { class: 'visually-hidden' }, column.name));
  }
  if (sort === undefined) {
    return h('th', { scope: 'col', class: classOf(column) }, column.title ?? column.name);
  }
  const isSorted = sort.replace(/^-/, '') === column.name;
  const isDescending = sort.startsWith('-');
  const next = isSorted ? (isDescending ? column.name : `-${column.name}`) : `${column.isNumber ? '-' : ''}${column.name}`;
  return h(
    'th',
    { scope: 'col', class: classOf(column), 'aria-sort': isSorted ? (isDescending ? 'descending' : 'ascending') : undefined },
    h(
      'button',
      { type: 'button', class: 'plain', onClick: () => updateQuery({ sort: next }) },
      column.title ?? column.name,
      isSorted && (isDescending ? ' ▾' : ' ▴'),
    ),
  );
}
