/** Charts of throughput and consumer lag over the last hour. */

import { get, pathOf } from './api.js';
import { Chart } from './chart.js';
import { age, bytes, rate } from './format.js';
import { useLive } from './live.js';
import { h } from './preact.js';
import { Badge, IfPermitted, Loaded, Section, Stats } from './ui.js';

/** The minimum number of intervals shown, even if the server started more recently. */
const MIN_INTERVALS = 30;

/** The minimum number of minutes in the chart of a queue. */
const MIN_QUEUE_MINUTES = 10;

/** The period over which a group's rates are averaged. */
const RATE_PERIOD_MS = 60_000;

/**
 * Builds the chart properties for the last hour, starting at the first available sample.
 *
 * @param {string} title the displayed time span is appended to it
 * @param {{until: number, interval_ms: number}} history
 * @param {!Array<{name: string, values: !Array<?number>}>} series
 * @param {number=} minIntervals
 */
function chartOf(title, history, series, minIntervals = MIN_INTERVALS) {
  const count = series[0].values.length;
  const known = series.map(({ values }) => values.findIndex((value) => value !== null)).filter((first) => first >= 0);
  const first = Math.max(0, Math.min(count - minIntervals, ...known));
  const until = new Date(history.until).getTime() || Date.now();
  const minutes = Math.round(((count - first) * history.interval_ms) / 60_000);
  return {
    label: `${title}, last ${minutes >= 59 ? 'hour' : `${minutes} minutes`}`,
    times: Array.from({ length: count - first }, (_, index) => until - (count - 1 - first - index) * history.interval_ms),
    series: series.map((each) => ({ ...each, values: each.values.slice(first) })),
  };
}

/** Builds the chart properties for the publish and read rates, per second. */
function ratesOf(title, history, published, read, readName = 'read') {
  const perSecond = (counts) => counts.map((count) => (count === null ? null : (count * 1000) / history.interval_ms));
  return chartOf(title, history, [
    { name: 'published', values: perSecond(published) },
    { name: readName, values: perSecond(read) },
  ]);
}

/**
 * Charts of the event and byte rates over the last hour.
 *
 * @param {{query: {cluster: string, topic: (string|undefined)}}} properties selects the cluster or topic
 */
export function Traffic({ query }) {
  const live = useLive((signal) => get('/history', query, signal), [JSON.stringify(query)], 10_000);
  return h(
    Section,
    { title: 'Traffic' },
    h(Loaded, { live }, (history) =>
      h(
        'div',
        { class: 'cards' },
        h(Chart, { format: rate, ...ratesOf('Events per second', history, history.published_events, history.read_events) }),
        h(Chart, { format: bytes, ...ratesOf('Bytes per second', history, history.published_bytes, history.read_bytes) }),
      ),
    ),
  );
}

/** A chart of the combined event rate of `clusters`, which must not be empty. */
export function TotalTraffic({ clusters }) {
  const live = useLive((signal) => Promise.all(clusters.map((cluster) => get('/history', { cluster }, signal))), [clusters.join()], 10_000);
  const sum = (lists) =>
    lists.reduce((sums, counts) => sums.map((soFar, index) => (soFar === null ? counts[index] : soFar + counts[index])));
  return h(IfPermitted, { live }, (all) =>
    h(Chart, {
      format: rate,
      ...ratesOf('Events per second', all[0], sum(all.map((each) => each.published_events)), sum(all.map((each) => each.read_events))),
    }),
  );
}

/**
 * Returns a group's average rates per second over the last minute, or null if none of its intervals is known.
 *
 * @param {{interval_ms: number, published_events: !Array<?number>, consumed_events: !Array<?number>}} history
 * @return {?{published: number, consumed: number}}
 */
function recentRates({ interval_ms: intervalMs, published_events: published, consumed_events: consumed }) {
  const recent = [...published.keys()].slice(-RATE_PERIOD_MS / intervalMs);
  const known = recent.filter((index) => published[index] !== null && consumed[index] !== null);
  const average = (counts) => (known.reduce((sum, index) => sum + counts[index], 0) * 1000) / (known.length * intervalMs);
  return known.length > 0 ? { published: average(published), consumed: average(consumed) } : null;
}

/** Returns whether a group is catching up, and the time that it will take at these rates. */
function trendOf(lag, rates) {
  if (!rates) {
    return ['–'];
  }
  const gain = rates.consumed - rates.published;
  return gain > 0
    ? [h(Badge, { tone: 'good', text: 'Catching up' }), `${age((lag / gain) * 1000)} left`]
    : [h(Badge, { tone: 'warning', text: gain < 0 ? 'Falling behind' : 'Not catching up' })];
}

/** A group's rates of publishing and consuming, and charts of them and of its lag over the last hour. */
export function GroupProgress({ group, hasProblem }) {
  const query = { cluster: group.cluster, group: group.group };
  const live = useLive((signal) => get('/history', query, signal), [query.cluster, query.group], 10_000);
  return h(
    Section,
    { title: 'Progress' },
    h(Loaded, { live }, (history) => {
      const { published_events: published, consumed_events: consumed } = history;
      const rates = recentRates(history);
      // A group keeps up if it lacks no more than it consumes in the period of the rates.
      const hasBacklog = group.lag > (hasProblem ? 0 : ((rates?.consumed ?? 0) * RATE_PERIOD_MS) / 1000);
      const noBacklog = group.lag === null ? '–' : h(Badge, { tone: 'good', text: group.lag > 0 ? 'Keeping up' : 'No backlog' });
      return [
        h(Stats, {
          stats: [
            ['Published', rate(rates?.published), rates && 'per second'],
            ['Consumed', rate(rates?.consumed), rates && 'per second'],
            ['Trend', ...(hasBacklog ? trendOf(group.lag, rates) : [noBacklog])],
          ],
        }),
        h(
          'div',
          { class: 'cards' },
          h(Chart, { format: rate, ...chartOf('Lag', history, [{ name: 'lag', values: history.lag }]) }),
          h(Chart, { format: rate, ...ratesOf('Events per second', history, published, consumed, 'consumed') }),
        ),
      ];
    }),
  );
}

/**
 * A chart of the successful and failed attempts of a queue or webhook, since the first one of the last hour. The current minute is incomplete
 * and would look like a drop, so it is shown only if it already has more attempts than the previous one.
 */
export function QueueThroughput({ cluster, name }) {
  const live = useLive((signal) => get(pathOf('queue', name, 'history'), { cluster }, signal), [cluster, name], 10_000);
  return h(Loaded, { live }, ({ until, interval_ms, accepted, failed }) => {
    const totals = accepted.map((count, index) => count + failed[index]);
    const omitted = totals.at(-1) > totals.at(-2) ? 0 : 1;
    const end = totals.length - omitted;
    const start = Math.max(0, Math.min(end - MIN_QUEUE_MINUTES, totals.findIndex((total) => total > 0) - 1));
    const lastStartMs = (Math.floor(Date.parse(until) / interval_ms) - omitted) * interval_ms;
    const series = [
      { name: 'succeeded', values: accepted.slice(start, end) },
      { name: 'failed', values: failed.slice(start, end), isFailure: true },
    ];
    return h(Chart, { format: rate, ...chartOf('Attempts per minute', { until: lastStartMs, interval_ms }, series, MIN_QUEUE_MINUTES) });
  });
}
