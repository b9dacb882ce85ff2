/** The event details dialog. */

import { getAll } from './api.js';
import { curl } from './curl.js';
import { bytes, fromBase64, time, truncate } from './format.js';
import { parseTree, prettyPrint } from './json.js';
import { NO_POLLING, useLive } from './live.js';
import { canOperate, useTopicPermissions } from './permissions.js';
import { h, useState } from './preact.js';
import { link, navigate } from './route.js';
import { searchPage } from './search.js';
import { Skip } from './skip.js';
import { CopyButton, Dialog, Loaded, PropertyList, Section } from './ui.js';

/** Longer text is truncated until the user expands it. */
const MAX_DISPLAY_CHARACTERS = 20_000;

/** The event that prefills the `Produce` form. It is passed in memory because it may be too large for a URL. */
let draft = null;

/** Returns and clears the event to republish; null if there is none. */
export function takeDraft() {
  const taken = draft;
  draft = null;
  return taken;
}

/** Returns whether an event has no value. A stored literal `null` is not a tombstone, and is returned as Base64. */
export function isTombstone(event) {
  return event.value === 'null';
}

/** The placeholder for a tombstone's value. */
export function Tombstone() {
  return h('i', null, 'none (a tombstone)');
}

/** Returns the reference to an event that is used in URLs: `partition-offset`, and `.uid` if that is known. */
export function eventRef(event) {
  return withUid(`${event.partition}-${event.offset}`, event);
}

function withUid(position, { uid }) {
  return uid ? `${position}.${uid}` : position;
}

/** Throws an error if `event` is not the one with this `uid`, which may be missing. */
export function requireSameEvent(event, uid) {
  if (uid && event.uid !== uid) {
    throw new Error('This link is for an event that no longer exists. Another has its offset now, as when a topic is recreated.');
  }
}

function parseEventRef(reference) {
  const [, partition, offset, uid] = /^(\d*)-?(\d*)\.?(.*)/s.exec(reference) ?? [];
  return { partition, offset, uid };
}

/** Returns an event's key as text, or null if it has none. */
export function keyText(event) {
  return event.key_base64 === undefined ? (event.key ?? null) : `bytes ${event.key_base64}`;
}

/** Shows an event's key, or that it has none. */
export function Key({ event }) {
  const text = keyText(event);
  return text === null ? h('i', null, 'none') : h('code', { dir: 'auto' }, text);
}

/** Returns an event's headers as a list, in whichever form the server sent them. */
export function headersOf(event) {
  return event.header_list ?? Object.entries(event.headers ?? {}).map(([name, value]) => ({ name, value }));
}

/** Fetches the event that `reference` identifies. If it was deleted, throws an error rather than returning the next event. */
export async function fetchEvent(cluster, topic, reference, signal, raw = '') {
  const { partition, offset, uid } = parseEventRef(reference);
  const { events } = await searchPage({ cluster, topic, filters: { partition, offset, raw }, cursor: null, limit: 1 }, signal);
  if (events.length === 0 || String(events[0].offset) !== offset) {
    throw new Error('There is no event at this offset. Retention, compaction or an erasure may have removed it.');
  }
  requireSameEvent(events[0], uid);
  return events[0];
}

/** Shows the event that `reference` identifies. */
export function EventDialog({ reference, cluster, topic, onClose }) {
  const { partition, offset } = parseEventRef(reference);
  const live = useLive((signal) => fetchEvent(cluster, topic, reference, signal), [reference], NO_POLLING);
  return h(
    Dialog,
    { title: `${topic} · partition ${partition} · offset ${offset}`, onClose, isWide: true },
    h(Loaded, { live }, (event) => h(Details, { event, cluster, topic })),
  );
}

function Details({ event, cluster, topic }) {
  const [isSkipping, setSkipping] = useState(false);
  const due =
    headersOf(event)
      .filter(({ name }) => name === 'ottla-due')
      .at(-1)?.value ?? '';
  const keyLink = link(['topic', cluster, topic], { key_of: eventRef(event) });
  const queues = useLive((signal) => getAll('/queue', 'queues', { cluster, topic, webhooks: false }, signal), [], NO_POLLING).value?.queues;
  const { canProduce } = useTopicPermissions(cluster, topic);
  const republish = () => {
    draft = event;
    navigate(['topic', cluster, topic, 'produce']);
  };
  return [
    h(PropertyList, {
      items: [
        ['Time', `${time(event.timestamp)} (${event.timestamp})`],
        ['UID', event.uid],
        /^\d{1,15}$/.test(due) && ['Due', time(Number(due))],
        ['Key', [h(Key, { event }), keyText(event) && [' ', h('a', { href: keyLink }, 'All events of this key')]]],
        queues?.length > 0 && ['Job in queue', h(JobLinks, { queues, event })],
        ...headersOf(event).map((header) => [
          `Header ${header.name}`,
          header.value === null ? h('i', null, 'none') : h('code', { dir: 'auto' }, header.value ?? `bytes ${header.value_base64}`),
        ]),
        event.key_schema_id && ['Key decoded with schema', h('code', null, event.key_schema_id)],
        event.schema_id && ['Decoded with schema', h('code', null, event.schema_id)],
        event.decode_error && ['Not decoded', event.decode_error],
        isTombstone(event) && ['Value', h(Tombstone)],
      ],
    }),
    !isTombstone(event) && h(Value, { event }),
    h(
      'div',
      { class: 'actions' },
      h(CopyButton, { text: new URL(link(['topic', cluster, topic], { event: eventRef(event) }), location.href).href }, 'Copy link'),
      h(CopyButton, { text: () => curlFor(event, cluster, topic) }, 'Copy as curl'),
      canProduce && h('button', { type: 'button', onClick: republish }, 'Edit and republish'),
      canOperate() &&
        h('button', { type: 'button', 'aria-expanded': isSkipping, onClick: () => setSkipping(!isSkipping) }, 'Skip for a group…'),
    ),
    isSkipping && h(Section, { title: 'Skip this event for a group' }, h(Skip, { cluster, topic, event })),
  ];
}

/** Returns the reference to a job that is used in URLs: `topic/partition/offset`, and `.uid` if that is known. */
export function jobRef(job) {
  return withUid(`${job.topic}/${job.partition}/${job.offset}`, job);
}

/** Returns the parts of a `jobRef`. */
export function parseJobRef(reference) {
  const [topic, ...position] = reference.split('/');
  return { topic, ...parseEventRef(position.join('-')) };
}

/** Links to the event's job in each queue. This also finds a finished job, which no list of a queue has. */
function JobLinks({ queues, event }) {
  const linkTo = ({ cluster, name }) => h('a', { key: name, href: link(['queue', cluster, name], { job: jobRef(event) }) }, name);
  return h('div', { class: 'inline' }, queues.map(linkTo));
}

/** Shows the value as a JSON tree, text or a hex dump. */
export function Value({ event }) {
  const isJson = event.value !== undefined && event.value_base64 === undefined && event.value_text === undefined;
  const formats = [isJson && 'tree', 'text', !event.schema_id && 'hex'].filter(Boolean);
  const [format, setFormat] = useState(formats[0]);
  const content = contentOf(event);
  return h(
    'section',
    { 'aria-label': 'Value' },
    h(
      'header',
      { class: 'title' },
      h('h3', null, 'Value ', h('small', null, bytes(content.length))),
      h(
        'div',
        { class: 'actions', role: 'group', 'aria-label': 'Show the value as' },
        formats.map((name) =>
          h('button', { key: name, type: 'button', 'aria-pressed': name === format, onClick: () => setFormat(name) }, name),
        ),
        h(CopyButton, { text: () => new TextDecoder().decode(content) }, 'Copy'),
      ),
    ),
    format === 'tree' && h('div', { class: 'tree' }, h(Tree, { node: parseTree(event.value), isOpen: true })),
    format === 'text' && h(LongText, { text: isJson ? prettyPrint(event.value) : new TextDecoder().decode(content) }),
    format === 'hex' && h(LongText, { text: hexOf(content) }),
  );
}

/** Returns the bytes of an event's value as it is stored, or as JSON if the server has decoded it. */
function contentOf(event) {
  return event.value_base64 === undefined
    ? new TextEncoder().encode(event.value_text ?? event.value ?? '')
    : fromBase64(event.value_base64);
}

/** Returns a hex dump of the first 1 MiB, with 16 bytes per line. */
function hexOf(content) {
  const lines = [];
  for (let at = 0; at < Math.min(content.length, 1 << 20); at += 16) {
    const row = [...content.subarray(at, at + 16)];
    const hex = row.map((byte) => byte.toString(16).padStart(2, '0')).join(' ');
    const text = row.map((byte) => (byte >= 32 && byte < 127 ? String.fromCharCode(byte) : '.')).join('');
    lines.push(`${at.toString(16).padStart(8, '0')}  ${hex.padEnd(47)}  ${text}`);
  }
  return lines.join('\n');
}

function LongText({ text }) {
  const [isExpanded, setExpanded] = useState(false);
  const isTruncated = text.length > MAX_DISPLAY_CHARACTERS && !isExpanded;
  return [
    h('pre', { dir: 'auto', tabIndex: 0 }, isTruncated ? truncate(text, MAX_DISPLAY_CHARACTERS) : text),
    isTruncated && h('button', { type: 'button', onClick: () => setExpanded(true) }, `Show all (${bytes(text.length)})`),
  ];
}

/** A node of a JSON tree. Its children are rendered only while it is expanded. */
function Tree({ name, node, isOpen = false }) {
  const [opened, setOpened] = useState(isOpen);
  const [shown, setShown] = useState(200);
  const label = name === undefined ? '' : `${name}: `;
  if (node.kind !== 'object' && node.kind !== 'array') {
    return h('div', { class: 'leaf' }, label, h('code', { class: node.kind, dir: 'auto' }, truncate(node.text, MAX_DISPLAY_CHARACTERS)));
  }
  const count = node.items.length;
  return h(
    'details',
    { open: opened, onToggle: (event) => setOpened(event.currentTarget.open) },
    h('summary', null, label, h('small', null, node.kind === 'array' ? `[${count}]` : `{${count}}`)),
    opened &&
      node.items.slice(0, shown).map((item, index) => h(Tree, { key: index, name: item.name, node: item.value, isOpen: count <= 20 })),
    opened && count > shown && h('button', { type: 'button', onClick: () => setShown(shown + 1000) }, `${count - shown} more`),
  );
}

/** Returns a curl command that republishes the event. */
function curlFor(event, cluster, topic) {
  const fields = [`"topic":${JSON.stringify(topic)}`, `"cluster":${JSON.stringify(cluster)}`];
  for (const name of ['key', 'key_base64', 'key_schema_id', 'value_text', 'value_base64', 'schema_id', 'header_list', 'headers']) {
    if (event[name] !== undefined && event[name] !== null) {
      fields.push(`"${name}":${name === 'key' && event.is_key_json ? event.key : JSON.stringify(event[name])}`);
    }
  }
  if (event.value !== undefined) {
    fields.push(`"value":${event.value}`);
  }
  return curl('/events', `{${fields.join(',')}}`);
}
