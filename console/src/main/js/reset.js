/** The dialog that previews and resets the offsets of an inactive group. */

import { get, sendJson } from './api.js';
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

/**
 * Returns the server's preview of a reset for the selected partitions. An offset or shift that the user has typed replaces its target.
 *
 * @return {!Promise<!Array<!OffsetMove>>}
 */
async function movesOf(cluster, group, { topic, partition: selected, target, value }) {
  const to = { latest: 'latest', time: target === 'time' && parseTime(value) }[target] ?? 'earliest';
  const { partitions } = await sendJson('POST', '/offset', { cluster, group, topic, to, dry_run: true });
  return partitions
    .filter(({ partition }) => selected === 'all' || String(partition) === selected)
    .map((move) => {
      const typed = { offset: Number(value), shift: move.from + Number(value) }[target] ?? move.to;
      return { ...move, to: Math.min(Math.max(typed, move.start_offset), move.end_offset) };
    });
}

/** A confirmation does not bound the number of events, which a commit since the preview would have changed. */
async function requireSameCommits({ cluster, group, topic }, resets) {
  const { partitions } = await get('/offset', { cluster, group, topic });
  const commits = new Map(partitions.map((each) => [each.partition, each.committed]));
  if (resets.some(({ partition, committed }) => (commits.get(partition) ?? null) !== committed)) {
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
    const targets = await movesOf(cluster, group.group, { ...fields, partition });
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
  const effect = (by) => (by === 0 ? 'none' : `${by > 0 ? 'skips' : 'replays'} ${number(Math.abs(by))}`);
  const edit = (reset) => (event) => onChange(resets.map((each) => (each === reset ? { ...reset, to: event.target.value } : each)));
  const columns = [
    { name: 'partition', value: (reset) => reset.partition },
    { name: 'committed', isNumber: true, isMinor: true, value: (reset) => number(reset.committed) },
    {
      name: 'new offset',
      isNumber: true,
      value: (reset) =>
        h('input', {
          type: 'number',
          required: true,
          min: reset.start_offset,
          max: reset.end_offset,
          value: reset.to,
          onInput: edit(reset),
          'aria-label': `New offset of partition ${reset.partition}`,
        }),
    },
    { name: 'effect', isNumber: true, value: (reset) => effect(reset.to - reset.from) },
  ];
  return h(Rows, { label: 'Preview', columns, rows: resets, keyOf: (reset) => reset.partition });
}
