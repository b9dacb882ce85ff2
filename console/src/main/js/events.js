/** The event browser of a topic: latest events, search and live tail. */

import { get, pathOf } from './api.js';
import { Chart } from './chart.js';
import { useCommands } from './commands.js';
import { eraseCommand } from './erasures.js';
import { EventList, FilterErrors } from './event-list.js';
import { EventDialog, fetchEvent, Key } from './event.js';
import { number, pluralize, time } from './format.js';
import { NO_POLLING, useLive } from './live.js';
import { useTopicPermissions } from './permissions.js';
import { h, useEffect, useLayoutEffect, useMemo, useRef, useState } from './preact.js';
import { link, navigate, pushQuery, updateQuery, useRoute } from './route.js';
import { exportEvents, searchPage } from './search.js';
import { Tail } from './tail.js';
import { parseTime, TimeField } from './times.js';
import { ErrorNotice, Field, Loaded, Notice, QueryCheckbox } from './ui.js';

const FILTERS = ['key', 'text', 'filter', 'header', 'partition', 'offset', 'since', 'until'];
const LABELS = {
  key: 'Key',
  text: 'Text in the value',
  filter: 'Filter expression',
  header: 'Header',
  partition: 'Partition',
  offset: 'From offset',
  since: 'Since',
  until: 'Until',
};

/** The options for the `last` parameter, in minutes. */
const RANGES = [
  { value: '', label: 'Any time' },
  { value: '15', label: 'Last 15 minutes' },
  { value: '60', label: 'Last hour' },
  { value: '1440', label: 'Last 24 hours' },
  { value: '10080', label: 'Last 7 days' },
];

/** The event browser. The URL parameter `event` opens an event, and `key_of` selects the events that have the same key as one. */
export function Events({ cluster, topic }) {
  const { query } = useRoute();
  return [
    query.key_of ? h(EventsOfKey, { key: query.key_of, reference: query.key_of, cluster, topic }) : h(FilteredEvents, { cluster, topic }),
    query.event && h(EventDialog, { key: query.event, reference: query.event, cluster, topic, onClose: () => pushQuery({ event: '' }) }),
  ];
}

/**
 * Returns the event that `reference` identifies, and its stored key: in Base64, and as text if it is printable.
 *
 * @return {!Promise<{event: ?, text: ?string, base64: string}>}
 */
async function fetchKey(cluster, topic, reference, signal) {
  const [event, stored] = await Promise.all(['', 'true'].map((raw) => fetchEvent(cluster, topic, reference, signal, raw)));
  if (!stored.key && !stored.key_base64) {
    throw new Error('This event has no key.');
  }
  const base64 =
    stored.key_base64 ?? btoa(new TextEncoder().encode(stored.key).reduce((text, byte) => text + String.fromCharCode(byte), ''));
  return { event, text: /^\P{Cc}+$/u.test(stored.key ?? '') ? stored.key : null, base64 };
}

/** The events of one key. The URL refers to one of them, so that the browser's history does not keep an erased key. */
function EventsOfKey({ cluster, topic, reference }) {
  const { canErase } = useTopicPermissions(cluster, topic);
  const commands = useCommands();
  const erase = (text, base64) => {
    const values = text === null ? { key: base64, encoding: 'Base64' } : { key: text, encoding: 'Text' };
    return eraseCommand(cluster, topic, values, () => navigate(['topic', cluster, topic, 'erasures']));
  };
  const live = useLive((signal) => fetchKey(cluster, topic, reference, signal), [reference], NO_POLLING);
  return h(Loaded, { live }, ({ event, text, base64 }) => [
    h(
      'header',
      { class: 'title' },
      h('h2', null, 'Events of the key ', h(Key, { event })),
      h(
        'div',
        { class: 'actions' },
        h('a', { href: link(['topic', cluster, topic]) }, 'All keys'),
        canErase && commands.button('Erase this key', erase(text, base64), { class: 'danger' }),
      ),
    ),
    h(SearchResults, { cluster, topic, filters: { key_base64: base64 } }),
    commands.output,
  ]);
}

/** Searches or follows a topic. The URL parameter `tail` enables live tail, `expand` expands values, and the others are filters. */
function FilteredEvents({ cluster, topic }) {
  const { query } = useRoute();
  const urlFilters = Object.fromEntries(FILTERS.map((name) => [name, query[name] ?? '']));
  const last = RANGES.find((range) => range.value === query.last)?.value ?? '';
  const [searchCount, setSearchCount] = useState(0);
  const recent = useMemo(() => last && new Date(Date.now() - Number(last) * 60_000).toISOString(), [last, searchCount]);
  const filters = { ...urlFilters, since: urlFilters.since || recent };
  const isTail = query.tail === 'true';
  const hasSearchFilters = ['key', 'text', 'header'].some((name) => filters[name]);
  return [
    h(Volume, { cluster, topic, filters }),
    h(Filters, { filters: urlFilters, last, onSearch: () => setSearchCount(searchCount + 1) }),
    (isTail || filters.offset) &&
      hasSearchFilters &&
      h(Notice, { tone: 'warning' }, `Only the partition and the filter expression apply ${isTail ? 'to new events' : 'from an offset'}.`),
    isTail
      ? h(Tail, {
          key: `tail ${filters.partition} ${filters.filter}`,
          cluster,
          topic,
          partition: filters.partition,
          filter: filters.filter,
        })
      : h(SearchResults, { key: `found ${searchCount} ${JSON.stringify(filters)}`, cluster, topic, filters }),
  ];
}

/**
 * Fetches a histogram of events over time. Unless `until` is set, the range is narrowed while its second half is empty, so that the chart
 * of a long-idle topic remains readable.
 *
 * @param {string} topic
 * @param {!Object} query
 * @param {!AbortSignal} signal
 * @return {!Promise<!VolumeDocument>}
 */
async function volumeOf(topic, query, signal) {
  let until = query.until;
  while (true) {
    const volume = await get(`${pathOf('topic', topic)}/volume`, { ...query, until, buckets: 100 }, signal);
    const last = volume.counts.findLastIndex((count) => count > 0);
    if (query.until || last < 0 || 2 * last >= volume.counts.length || volume.bucket_ms === 1) {
      return volume;
    }
    until = Date.parse(volume.since) + (last + 1) * volume.bucket_ms;
  }
}

/** The event histogram. Clicking a bar or dragging a range sets the `since` and `until` filters. */
function Volume({ cluster, topic, filters }) {
  const { since, until, partition } = filters;
  const live = useLive(
    (signal) => volumeOf(topic, { cluster, since, until, partition }, signal),
    [cluster, topic, since, until, partition],
    10_000,
  );
  const volume = live.value;
  if (!volume || volume.counts.every((count) => count === 0)) {
    return null; // if the request failed, the search results show the error
  }
  const iso = (ms) => new Date(ms).toISOString();
  return h(Chart, {
    label: 'Estimated events over time. Click or drag to zoom in.',
    times: volume.counts.map((_, index) => Date.parse(volume.since) + index * volume.bucket_ms),
    series: [{ name: 'events', values: volume.counts }],
    format: number,
    bars: true,
    onPick: (from, to) => updateQuery({ since: iso(from), until: iso(to), last: '', tail: '' }),
  });
}

function Filters({ filters, last, onSearch }) {
  const local = (text) => (/T.*Z$/.test(text) && Date.parse(text) ? time(Date.parse(text)) : text);
  const fromUrl = { ...filters, since: local(filters.since), until: local(filters.until) };
  const [typed, setTyped] = useState(fromUrl);
  useLayoutEffect(() => setTyped(fromUrl), [JSON.stringify(fromUrl)]);
  const [isExpanded, setExpanded] = useState(false);
  const showsMore = isExpanded || FILTERS.slice(2).some((name) => filters[name] || typed[name]); // no hidden field applies
  const hasFilters = last || FILTERS.some((name) => filters[name]);
  const isCustom = filters.since || filters.until;
  const field = (name, rest = {}, component = Field) =>
    h(component, { label: LABELS[name], value: typed[name], onInput: (value) => setTyped({ ...typed, [name]: value }), ...rest });
  const search = (event) => {
    event.preventDefault();
    const header = typed.header.replace(/:\s+/, ':'); // as in the form that publishes
    const offset = typed.partition && typed.offset;
    updateQuery({ ...typed, header, offset, since: parseTime(typed.since), until: parseTime(typed.until), tail: '' });
    onSearch();
  };
  const clear = () => updateQuery(Object.fromEntries([...FILTERS, 'last'].map((name) => [name, ''])));
  return h(
    'form',
    { class: 'filters', role: 'search', 'aria-label': 'Events', onSubmit: search },
    field('text', { isCompact: true }),
    field('key', { isCompact: true }),
    h(Field, {
      label: 'Time range',
      isCompact: true,
      options: isCustom ? [...RANGES, 'Custom'] : RANGES,
      value: isCustom ? 'Custom' : last,
      onInput: (minutes) =>
        updateQuery({ ...typed, offset: typed.partition && typed.offset, last: minutes, since: '', until: '', tail: '' }),
    }),
    h('button', { type: 'submit', class: 'main' }, 'Search'),
    hasFilters && h('button', { type: 'button', onClick: clear }, 'Clear'),
    h(
      'button',
      { type: 'button', class: 'plain link', 'aria-expanded': showsMore, onClick: () => setExpanded(!showsMore) },
      'More filters',
    ),
    h(QueryCheckbox, { label: 'Follow new events', name: 'tail' }),
    h(QueryCheckbox, { label: 'Expand values', name: 'expand' }),
    showsMore &&
      h(
        'div',
        { class: 'fields card' },
        h(
          'div',
          { class: 'full' },
          field('filter', {
            class: 'text',
            placeholder: 'value.total > 100 && key == "eu"',
            hint: 'A CEL expression over topic, key, headers, timestamp and value.',
          }),
        ),
        field('header', { placeholder: 'name or name: value' }),
        field('partition', { inputMode: 'numeric' }),
        typed.partition && field('offset', { inputMode: 'numeric' }),
        field('since', {}, TimeField),
        field('until', {}, TimeField),
      ),
  );
}

/** Search results. They are fetched page by page, so that the search can report progress and be cancelled. */
function SearchResults({ cluster, topic, filters }) {
  const [state, setState] = useState({
    events: [],
    cursor: undefined,
    scanned: 0,
    filterErrors: 0,
    remaining: null,
    isRunning: true,
    problem: null,
  });
  const abortController = useRef(new AbortController());

  const search = async (from, targetCount) => {
    abortController.current = new AbortController();
    const { signal } = abortController.current;
    let { events, cursor, scanned, filterErrors } = from;
    setState({ ...from, isRunning: true, problem: null });
    try {
      do {
        const page = await searchPage({ cluster, topic, filters, cursor, limit: targetCount - events.length }, signal);
        events = [...events, ...page.events];
        cursor = page.next_cursor ?? null;
        scanned += page.scanned_events;
        filterErrors += page.filter_errors ?? 0;
        setState({
          events,
          cursor,
          scanned,
          filterErrors,
          remaining: page.remaining_events,
          isRunning: cursor !== null && events.length < targetCount,
          problem: null,
        });
      } while (cursor !== null && events.length < targetCount && !signal.aborted);
    } catch (problem) {
      if (problem.name !== 'AbortError') {
        setState((last) => ({ ...last, isRunning: false, problem }));
      }
    }
  };
  const stop = () => {
    abortController.current.abort();
    setState((last) => ({ ...last, isRunning: false }));
  };
  useEffect(() => {
    search(state, 50);
    return () => abortController.current.abort();
  }, []);

  const { events, cursor, scanned, filterErrors, remaining, isRunning, problem } = state;
  return [
    isRunning &&
      h(
        'p',
        { class: 'progress', role: 'status' },
        h('progress', { value: scanned, max: scanned + (remaining ?? 0) || 1, 'aria-label': 'Search progress' }),
        `${pluralize(scanned, 'event')} searched`,
        h('button', { type: 'button', onClick: stop }, 'Stop'),
      ),
    h(ErrorNotice, { problem, retry: () => search(state, events.length + 50) }),
    h(FilterErrors, { count: filterErrors }),
    h(EventList, { events, label: filters.offset ? 'Events in offset order' : 'Events, newest first' }),
    !isRunning && !problem && events.length === 0 && h('p', { class: 'empty' }, cursor === null ? 'No events.' : 'Nothing found so far.'),
    !isRunning &&
      h(
        'div',
        { class: 'actions' },
        cursor !== null &&
          cursor !== undefined &&
          h(
            'button',
            { type: 'button', onClick: () => search(state, events.length + 200) },
            filters.offset ? 'Newer events' : 'Older events',
          ),
        events.length > 0 && !filters.offset && h(Export, { cluster, topic, filters }),
      ),
  ];
}

/** Downloads all events that match the filters as NDJSON. */
function Export({ cluster, topic, filters }) {
  const idle = { count: 0, filterErrors: 0, isRunning: false, problem: null, isTruncated: false };
  const [state, setState] = useState(idle);
  const save = async () => {
    setState({ ...idle, isRunning: true });
    try {
      const { blob, ...saved } = await exportEvents({ cluster, topic, filters }, (soFar) =>
        setState((last) => ({ ...last, count: soFar })),
      );
      const link = Object.assign(document.createElement('a'), { href: URL.createObjectURL(blob), download: `${topic}.ndjson` });
      link.click();
      URL.revokeObjectURL(link.href);
      setState({ ...idle, ...saved });
    } catch (problem) {
      setState({ ...idle, problem });
    }
  };
  return [
    h(
      'button',
      { type: 'button', disabled: state.isRunning, onClick: save },
      state.isRunning ? `Saving, ${number(state.count)} so far…` : 'Save as NDJSON',
    ),
    h(FilterErrors, { count: state.filterErrors }),
    state.isTruncated &&
      h(
        Notice,
        { tone: 'warning' },
        `Only the newest ${number(state.count)} events were saved, because the export size limit was reached. Narrow the time range, or export them under Files.`,
      ),
    h(ErrorNotice, { problem: state.problem }),
  ];
}
