/** Time series charts. */

import library from '../vendor/uplot-1.6.32/uPlot.esm.js';
import { time } from './format.js';
import { h, useEffect, useLayoutEffect, useRef, useState } from './preact.js';
import { isInUtc } from './route.js';

/** @type {?} */
const uPlot = library;

const COLOURS = ['--first', '--second'];
const LINES_PIXELS = 150;
const BARS_PIXELS = 76;

/** Room for half of a label that is centered on the end of the time axis. */
const RIGHT_PADDING_PIXELS = 36;

/** A series with fewer samples also gets point markers, because its line may be too short to see. */
const POINT_MARKER_THRESHOLD = 12;

/**
 * A line or bar chart over time. The caption shows the legend and the values under the pointer.
 *
 * @param {{label: string, times: !Array<number>, series: !Array<{name: string, values: !Array<?number>, isFailure: (boolean|undefined)}>,
 *   format: function(number): string, bars: (boolean|undefined), onPick: ((function(number, number): void)|undefined)}} properties
 *   `times` are evenly spaced epoch milliseconds. `onPick` receives the time range of a drag selection or of a clicked bar.
 */
export function Chart({ label, times, series, format, bars = false, onPick }) {
  const container = useRef(null);
  const chart = useRef(null);
  const readout = useRef(null);
  const latestProps = useRef(null);
  latestProps.current = { times, series, format, bars, onPick };
  const data = [times.map((ms) => ms / 1000), ...series.map((each) => each.values)];
  const names = series.map((each) => each.name).join('\n');
  const isDark = useDark();
  const inUtc = isInUtc();

  // Create the chart before the first paint, to avoid a layout shift.
  useLayoutEffect(() => {
    const instance = draw(container.current, data, latestProps, readout.current);
    chart.current = instance;
    const resizeObserver = new ResizeObserver(() =>
      instance.setSize({ width: container.current.clientWidth, height: bars ? BARS_PIXELS : LINES_PIXELS }),
    );
    resizeObserver.observe(container.current);
    return () => {
      resizeObserver.disconnect();
      instance.destroy();
    };
  }, [names, bars, isDark, inUtc]);

  useLayoutEffect(() => chart.current.setData(data));

  const highest = series
    .map((each) => `${each.name}: highest ${format(Math.max(0, ...each.values.filter((value) => value !== null)))}`)
    .join('; ');
  return h(
    'figure',
    { class: bars ? 'chart bars' : 'chart' },
    h(
      'figcaption',
      null,
      label,
      series.length > 1 &&
        h(
          'span',
          null,
          series.map((each, index) => h('span', { key: each.name, class: `line ${colourOf(each, index).slice(2)}` }, each.name)),
        ),
      h('span', { class: 'readout', ref: readout }),
    ),
    h('div', { ref: container, role: 'img', 'aria-label': `${label}. ${highest}` }),
  );
}

function colourOf(series, index) {
  return series.isFailure ? '--bad' : COLOURS[index];
}

/** Creates the chart in `container`. Event handlers read the current properties from the ref `latestProps`. */
function draw(container, data, latestProps, readout) {
  const { series, bars, onPick } = latestProps.current;
  const colour = (name) => resolveColour(container, name);
  const axis = {
    stroke: colour('--muted'),
    grid: { stroke: colour('--line'), width: 1 },
    ticks: { show: false },
    font: `11px ${getComputedStyle(container).fontFamily}`,
  };
  const plot = new uPlot(
    {
      width: container.clientWidth,
      height: bars ? BARS_PIXELS : LINES_PIXELS,
      padding: [10, RIGHT_PADDING_PIXELS, 0, 0],
      legend: { show: false },
      tzDate: (seconds) => (isInUtc() ? uPlot.tzDate(new Date(seconds * 1000), 'Etc/UTC') : new Date(seconds * 1000)),
      cursor: { y: false, drag: { x: Boolean(onPick), y: false, setScale: false }, ...(bars && { points: { show: false } }) },
      scales: {
        x: bars ? { range: (self, first, last) => [first, last + (self.data[0][1] - first || 1)] } : {}, // the last bar starts at `last`
        y: { range: (_, _low, high) => [0, high > 0 ? high * 1.1 : 10] },
      },
      axes: [
        {
          ...axis,
          grid: { show: false },
          size: 26,
          space: bars ? 100 : 64,
          values: (_, ticks, _axis, _space, stepSeconds) => labelsOf(ticks, stepSeconds),
        },
        { ...axis, size: 64, space: bars ? 18 : 30, values: (_, ticks) => ticks.map((tick) => latestProps.current.format(tick)) },
      ],
      series: [
        {},
        ...series.map((each, index) => ({
          label: each.name,
          stroke: colour(colourOf(each, index)),
          fill: bars ? colour(colourOf(each, index)) : colour(colourOf(each, index)).replace(')', ', 0.07)'),
          width: bars ? 0 : 1.5,
          points: {
            show: (self, line) => !bars && self.data[line].filter((value) => value !== null).length < POINT_MARKER_THRESHOLD,
            size: 5,
          },
          paths: bars ? uPlot.paths.bars({ size: [0.75, 64], align: 1 }) : undefined,
        })),
      ],
      hooks: {
        setSelect: [(self) => handleDrag(self, latestProps.current)],
        setCursor: [(self) => updateReadout(self, latestProps.current, readout)],
      },
    },
    data,
    container,
  );
  plot.over.addEventListener('click', () => handleClick(plot, latestProps.current)); // uPlot swallows the click that ends a drag
  return plot;
}

/** Returns the time axis labels. A label includes the date if it differs from that of the previous label, or, for the first, from today. */
function labelsOf(ticks, stepSeconds) {
  let [last] = time(Date.now()).split(' ');
  return ticks.map((seconds) => {
    const [day, clock] = time(seconds * 1000).split(' ');
    const isNew = day !== last;
    last = day;
    if (stepSeconds >= 86_400) {
      return day;
    }
    const short = clock.slice(0, stepSeconds < 1 ? 12 : stepSeconds < 60 ? 8 : 5);
    return isNew ? `${day.slice(5)} ${short}` : short;
  });
}

/** Returns the index of the sample under the pointer, or -1. A bar starts at its timestamp, whereas a point is centered on it. */
function indexAt(plot, { times, bars }) {
  if (plot.cursor.left < 0 || times.length < 2) {
    return -1;
  }
  const steps = (plot.posToVal(plot.cursor.left, 'x') * 1000 - times[0]) / (times[1] - times[0]);
  return Math.min(times.length - 1, bars ? Math.floor(steps) : Math.round(steps));
}

/** Displays the values under the pointer without re-rendering the component. */
function updateReadout(plot, properties, readout) {
  const index = indexAt(plot, properties);
  const { times, series, format } = properties;
  const known = series.filter((each) => index >= 0 && each.values[index] !== null);
  readout.textContent =
    known.length > 0
      ? `${time(times[index]).slice(0, 19)}: ${known.map((each) => `${format(each.values[index])} ${each.name}`).join(', ')}`
      : '';
}

function handleClick(plot, properties) {
  const { times, onPick } = properties;
  const index = indexAt(plot, properties);
  if (onPick && index >= 0) {
    onPick(times[index], times[index] + Math.max(1, times[1] - times[0] - 1));
  }
}

function handleDrag(plot, { onPick }) {
  if (!onPick || plot.select.width === 0) {
    return;
  }
  const at = (pixels) => Math.round(plot.posToVal(pixels, 'x') * 1000);
  onPick(at(plot.select.left), at(plot.select.left + plot.select.width));
  plot.setSelect({ left: 0, width: 0, top: 0, height: 0 }, false);
}

/** Resolves a CSS colour variable, because a canvas does not support variables. */
function resolveColour(element, name) {
  const probe = element.appendChild(document.createElement('i'));
  probe.style.color = `var(${name})`;
  const { color } = getComputedStyle(probe);
  probe.remove();
  return color;
}

/** Returns whether dark mode is active, and re-renders the component when that changes. */
function useDark() {
  const [query] = useState(() => matchMedia('(prefers-color-scheme: dark)'));
  // Read `matches` only once. Chromium sends no event for a change that a script has already seen.
  const [isDark, setDark] = useState(() => query.matches);
  useEffect(() => {
    const changed = () => setDark(query.matches);
    query.addEventListener('change', changed);
    return () => query.removeEventListener('change', changed);
  }, []);
  return isDark;
}
