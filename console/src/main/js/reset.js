/** The dialog that previews and resets the offsets of an inactive group. */

import { get, pathOf, sendJson } from './api.js';
import { Confirmation, planned, useConfirmation } from './confirmation.js';
import { memberName, number, pluralize } from './format.js';
import { useAction } from './live.js';
import { h, useState } from './preact.js';
import { Rows } from './table.js';
import { parseTime, TimeField } from './times.js';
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
      const found = await get('/events', { cluster, topic, partition: partition.partition, from: parseTime(value), max_events: 1 });
      return found.events[0]?.offset ?? found.next_offset;
    }
  }
}

async function commitsOf(cluster, group, topic) {
  const { partitions } = await get('/offset', { cluster, group, topic });
  return new Map(partitions.map((each) => [each.partition, each.committed]));
}

/** A confirmation does not bound the number of events, which a commit since the preview would have changed. */
async function requireSameCommits({ cluster, group, topic }, resets) {
  const commits = await commitsOf(cluster, group, topic);
  if (resets.some(({ partition, from }) => (commits.get(partition) ?? null) !== from)) {
    throw new Error('The offsets of the group have moved since the preview. Nothing was changed.');
  }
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
  const [previewed, setPreviewed] = useState(null);
  const resets = previewed?.fields === fields ? previewed.resets : null;
  const set = (name) => (value) => setFields({ ...fields, ...(name === 'topic' && { partition: '' }), [name]: value });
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
  const [preview, state] = useAction(async () => {
    setPreviewed(null);
    const targets = await targetsOf(cluster, group.group, { ...fields, partition });
    setPreviewed({ fields, resets: targets });
  });
  const isBlocked = group.members.some((member) => member.active);
  const value = { required: true, value: fields.value, onInput: set('value') };
  return h(
    Dialog,
    { title: `Reset the offsets of ${group.group}`, onClose },
    h(ActiveMembersWarning, { members: group.members }),
    h(
      Form,
      { submitLabel: 'Preview', run: preview, state, isDisabled: isBlocked || !fields.topic || !partition },
      topics.length > 1 && h(Field, { label: 'Topic', options: topics, value: fields.topic, onInput: set('topic') }),
      h(Field, { label: 'Reset to', options: TARGETS, value: fields.target, onInput: set('target') }),
      h(Field, { label: 'Partition', options: partitions, value: partition, onInput: set('partition') }),
      fields.target === 'time' && h(TimeField, { label: 'Time', ...value }),
      fields.target === 'offset' && h(Field, { label: 'Offset', placeholder: '0', type: 'number', ...value }),
      fields.target === 'shift' && h(Field, { label: 'Number of events', placeholder: '-1000', type: 'number', ...value }),
    ),
    resets && h(Apply, { reset: { cluster, group: group.group, topic: fields.topic }, initial: resets, isBlocked, onApplied: onClose }),
  );
}

/** Confirms the previewed offsets. They are absolute, so that a repeated shift moves no further. */
function Apply({ reset, initial, isBlocked, onApplied }) {
  const [resets, setResets] = useState(initial);
  const offsets = resets.map(({ partition, to }) => ({ partition, offset: Number(to) }));
  const { plan, perform } = planned((guard) => sendJson('POST', '/offset', { ...reset, offsets, ...guard }), onApplied);
  const confirmation = useConfirmation({
    inputs: resets,
    plan: () => plan({}),
    perform: (guard) => requireSameCommits(reset, resets).then(() => perform({}, guard)),
    isPlannedAtOnce: true,
  });
  return h(Confirmation, { confirmation, submitLabel: 'Apply reset', isDisabled: isBlocked }, h(Preview, { resets, onChange: setResets }));
}

/** The effect in each partition. Each new offset can be edited. */
function Preview({ resets, onChange }) {
  const distance = ({ from, to, start }) => to - Math.max(from ?? 0, start);
  const effect = (by) => (by === 0 ? 'none' : `${by > 0 ? 'skips' : 'replays'} ${number(Math.abs(by))}`);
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
  return h(Rows, { label: 'Preview', columns, rows: resets, keyOf: (reset) => reset.partition });
}
