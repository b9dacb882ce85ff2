/** The dialog that previews and resets the offsets of an inactive group. */

import { get, pathOf, sendJson } from './api.js';
import { memberName, number, pluralize, withTimeZone } from './format.js';
import { useAction } from './live.js';
import { h, useState } from './preact.js';
import { Rows } from './table.js';
import { Dialog, Field, Form, Notice } from './ui.js';

const TARGETS = [
  { value: 'earliest', label: 'Earliest offset' },
  { value: 'latest', label: 'Latest offset (skip all events)' },
  { value: 'time', label: 'Timestamp' },
  { value: 'offset', label: 'Specific offset' },
  { value: 'shift', label: 'Shift by a number of events' },
];

/** The maximum number of concurrent offset-by-timestamp lookups. */
const MAX_CONCURRENT_LOOKUPS = 6;

/**
 * Computes the new offsets for the selected partitions of a topic.
 *
 * @return {!Promise<!Array<{partition: number, from: ?number, to: number, start: number, end: number}>>} `from` is the committed offset
 */
async function targetsOf(cluster, group, { topic, partition: selected, target, value }) {
  const described = await get(pathOf('topic', topic), { cluster });
  const partitions = described.partition_details.filter((each) => selected === 'all' || String(each.partition) === selected);
  const commits = await commitsOf(cluster, group, topic);
  const resets = [];
  for (let next = 0; next < partitions.length; next += MAX_CONCURRENT_LOOKUPS) {
    const lookups = partitions.slice(next, next + MAX_CONCURRENT_LOOKUPS).map(async (partition) => {
      const from = commits.get(partition.partition) ?? null;
      const requested = await offsetOf(cluster, topic, partition, target, value, from);
      const { start_offset: start, end_offset: end } = partition;
      return { partition: partition.partition, from, to: Math.min(Math.max(requested, start), end), start, end };
    });
    resets.push(...(await Promise.all(lookups)));
  }
  return resets;
}

async function offsetOf(cluster, topic, partition, target, value, from) {
  switch (target) {
    case 'earliest':
      return partition.start_offset;
    case 'latest':
      return partition.last_stable_offset;
    case 'offset':
      return Number(value);
    case 'shift':
      return Math.max(from ?? 0, partition.start_offset) + Number(value);
    default: {
      const found = await get('/events', { cluster, topic, partition: partition.partition, from: withTimeZone(value), max_events: 1 });
      return found.events[0]?.offset ?? found.next_offset;
    }
  }
}

async function commitsOf(cluster, group, topic) {
  const { partitions } = await get('/offset', { cluster, group, topic });
  return new Map(partitions.map((each) => [each.partition, each.committed]));
}

/** Commits the previewed offsets. Throws if the committed offsets have changed since the preview, or a new offset is out of range. */
async function apply(cluster, group, topic, resets) {
  const commits = await commitsOf(cluster, group, topic);
  if (resets.some(({ partition, from, to, start, end }) => commits.get(partition) !== from || to === '' || to < start || to > end)) {
    throw new Error('The preview no longer matches the offsets of the group. Nothing was changed.');
  }
  await sendJson('POST', '/offset', {
    cluster,
    group,
    topic,
    offsets: resets.map(({ partition, to }) => ({ partition, offset: Number(to) })),
  });
}

/** Lists the active members, because the server rejects an offset reset while there are any. */
export function ActiveMembersWarning({ members }) {
  const names = members
    .filter((member) => member.active)
    .map((member) => memberName(member) + (member.address ? ` at ${member.address}` : ''));
  return (
    names.length > 0 &&
    h(
      Notice,
      { tone: 'warning' },
      `Stop ${pluralize(names.length, 'active member')} first: ${names.slice(0, 5).join(', ')}${names.length > 5 ? '…' : '.'}`,
    )
  );
}

/** Prompts for the reset target, previews its effect, and applies it. */
export function ResetDialog({ cluster, group, onClose }) {
  const topics = [...new Set(group.partitions.map((each) => each.topic))];
  const [fields, setFields] = useState({ topic: topics[0] ?? '', partition: '', target: 'earliest', value: '' });
  const [resets, setResets] = useState(null);
  const set = (name) => (value) => {
    setFields({ ...fields, ...(name === 'topic' && { partition: '' }), [name]: value });
    setResets(null);
  };
  // An offset or shift usually applies to one partition, so applying it to all must be an explicit choice.
  const isNumber = fields.target === 'offset' || fields.target === 'shift';
  const partition = fields.partition || (isNumber ? '' : 'all');
  const partitions = [
    ...(isNumber ? [{ value: '', label: 'Choose a partition' }] : []),
    { value: 'all', label: 'All partitions' },
    ...group.partitions
      .filter((each) => each.topic === fields.topic)
      .map((each) => ({ value: String(each.partition), label: `${each.partition} (lag ${number(each.lag)})` })),
  ];
  const [run, state] = useAction(async () => {
    if (resets === null) {
      setResets(await targetsOf(cluster, group.group, { ...fields, partition }));
    } else {
      await apply(cluster, group.group, fields.topic, resets).finally(() => setResets(null));
      onClose();
    }
  });
  return h(
    Dialog,
    { title: `Reset the offsets of ${group.group}`, onClose },
    h(ActiveMembersWarning, { members: group.members }),
    h(
      Form,
      {
        submitLabel: resets === null ? 'Preview' : 'Apply reset',
        run,
        state,
        isDisabled: group.members.some((member) => member.active) || !fields.topic || !partition,
      },
      topics.length > 1 && h(Field, { label: 'Topic', options: topics, value: fields.topic, onInput: set('topic') }),
      h(Field, { label: 'Reset to', options: TARGETS, value: fields.target, onInput: set('target') }),
      h(Field, { label: 'Partition', options: partitions, value: partition, onInput: set('partition') }),
      (isNumber || fields.target === 'time') &&
        h(Field, {
          label: { time: 'Time', offset: 'Offset', shift: 'Number of events' }[fields.target],
          placeholder: { time: '2026-01-31 12:00', offset: '0', shift: '-1000' }[fields.target],
          type: isNumber ? 'number' : 'text',
          required: true,
          value: fields.value,
          onInput: set('value'),
        }),
      resets && h(Preview, { resets, onChange: setResets }),
    ),
  );
}

/** The effect in each partition. Each new offset can be edited. */
function Preview({ resets, onChange }) {
  const distance = ({ from, to, start }) => to - Math.max(from ?? 0, start);
  const effect = (by) => (by === 0 ? 'none' : `${by > 0 ? 'skips' : 'replays'} ${number(Math.abs(by))}`);
  const replayed = resets.reduce((sum, reset) => sum + Math.max(0, -distance(reset)), 0);
  const skipped = resets.reduce((sum, reset) => sum + Math.max(0, distance(reset)), 0);
  const edit = (reset) => (event) => onChange(resets.map((each) => (each === reset ? { ...reset, to: event.target.value } : each)));
  const columns = [
    { name: 'partition', value: (reset) => reset.partition },
    { name: 'committed', isNumber: true, isMinor: true, value: (reset) => number(reset.from) },
    {
      name: 'new offset',
      isNumber: true,
      value: (reset) =>
        h('input', {
          type: 'number',
          required: true,
          min: reset.start,
          max: reset.end,
          value: reset.to,
          onInput: edit(reset),
          'aria-label': `New offset of partition ${reset.partition}`,
        }),
    },
    { name: 'effect', isNumber: true, value: (reset) => effect(distance(reset)) },
  ];
  return [
    h(Rows, { label: 'Preview', columns, rows: resets, keyOf: (reset) => reset.partition }),
    h(
      Notice,
      { tone: skipped > 0 ? 'warning' : 'info' },
      `${pluralize(replayed, 'event')} will be read again, and ${number(skipped)} will be skipped.`,
    ),
  ];
}
