/** A form that publishes events. */

import { send } from './api.js';
import { headersOf, isTombstone, takeDraft } from './event.js';
import { decodeText, pluralize } from './format.js';
import { jsonErrorOf } from './json.js';
import { useAction, useIdempotencyKey } from './live.js';
import { h, useState } from './preact.js';
import { link } from './route.js';
import { Field, Form, Notice, useFields } from './ui.js';

const KINDS = [
  { value: 'json', label: 'JSON' },
  { value: 'text', label: 'Text' },
  { value: 'base64', label: 'Bytes, as Base64' },
  { value: 'none', label: 'None (a tombstone)' },
];

/** Formats a header as a line of the form. A name that would not round-trip is JSON-quoted, and such a value is Base64-encoded. */
function formatHeader({ name, value, value_base64: base64 }) {
  const shownName = /^[^\s":]([^:\r\n]*[^\s:])?$/.test(name) ? name : JSON.stringify(name);
  if (value === null) {
    return shownName;
  }
  const isPlain = value !== undefined && value === value.trim() && !/^:|[\r\n]/.test(value);
  return isPlain ? `${shownName}: ${value}` : `${shownName}:: ${base64 ?? base64Of(value)}`;
}

function base64Of(text) {
  return btoa([...new TextEncoder().encode(text)].map((byte) => String.fromCharCode(byte)).join(''));
}

/** Parses a header line of the form. */
function parseHeader(line) {
  const quoted = /^\s*("(?:[^"\\]|\\.)*")\s*(?=:|$)/.exec(line);
  const end = quoted ? quoted[0].length : `${line}:`.indexOf(':');
  const name = quoted ? JSON.parse(quoted[1]) : line.slice(0, end).trim();
  if (end === line.length) {
    return { name, value: null };
  }
  const value = line.slice(end + 1);
  return value.startsWith(':') ? { name, value_base64: value.slice(1).trim() } : { name, value: value.trim() };
}

/** Returns the initial form values for a new event, or for an event to republish. */
function fieldsOf(event) {
  const headers = event ? headersOf(event).filter(({ name }) => name !== 'ottla-id') : []; // the copy gets an id of its own
  const text = event?.value_base64 === undefined ? event?.value_text : (decodeText(event.value_base64) ?? undefined);
  const kind = text !== undefined ? 'text' : event?.value_base64 !== undefined ? 'base64' : event && isTombstone(event) ? 'none' : 'json';
  return {
    key: event?.key ?? '',
    hasKey: event?.key !== undefined && event?.key !== null,
    keyBase64: event?.key_base64 ?? '',
    isKeyJson: event?.is_key_json === true,
    keySchemaId: String(event?.key_schema_id ?? ''),
    kind,
    value: event ? (text ?? event.value_base64 ?? (kind === 'none' ? '' : event.value)) : '{"hello":"world"}',
    headers: headers.map(formatHeader).join('\n'),
    schemaId: String(event?.schema_id ?? ''),
    partition: '',
    count: '1',
  };
}

/** Serializes the event. A JSON value is sent exactly as entered. */
function eventOf(fields) {
  const parts = [];
  const add = (name, value) => parts.push(`${JSON.stringify(name)}:${value}`);
  if (fields.keyBase64) {
    add('key_base64', JSON.stringify(fields.keyBase64));
  } else if (fields.key || fields.hasKey) {
    add('key', fields.isKeyJson && jsonErrorOf(fields.key) === null ? fields.key : JSON.stringify(fields.key));
    if (fields.keySchemaId !== '') {
      add('key_schema_id', fields.keySchemaId);
    }
  }
  if (fields.kind === 'json') {
    add('value', fields.value);
    if (fields.schemaId !== '') {
      add('schema_id', Number(fields.schemaId));
    }
  } else if (fields.kind === 'none') {
    add('value', 'null');
  } else {
    add(`value_${fields.kind}`, JSON.stringify(fields.value));
  }
  const headers = fields.headers.split('\n').filter((line) => line.trim());
  if (headers.length > 0) {
    add('header_list', JSON.stringify(headers.map(parseHeader)));
  }
  if (fields.partition !== '') {
    add('partition', Number(fields.partition));
  }
  return `{${parts.join(',')}}`;
}

/** Publishes one event, or the same one many times. */
export function Produce({ cluster, topic }) {
  const { fields, setFields, bind } = useFields(() => fieldsOf(takeDraft()));
  const [result, setResult] = useState(null);
  const jsonError = fields.kind === 'json' ? jsonErrorOf(fields.value) : null;
  const once = useIdempotencyKey(fields);
  const [publish, state] = useAction(async () => {
    setResult(null);
    const count = Number(fields.count);
    const envelope = `"topic":${JSON.stringify(topic)},"cluster":${JSON.stringify(cluster)},"results":"partitions"`;
    const body = `{${envelope},"events":[${Array(count).fill(eventOf(fields)).join(',')}]}`;
    const post = async (key) => (await send('POST', '/events', { body, headers: { 'Content-Type': 'application/json', ...key } })).json();
    setResult(await once(post));
  });
  return h(
    Form,
    { submitLabel: 'Publish', run: publish, state, isDisabled: jsonError !== null },
    fields.keyBase64
      ? h(Field, { label: 'Key, as Base64', ...bind('keyBase64') })
      : h(Field, {
          label: 'Key',
          hint: fields.keySchemaId ? `The server encodes it with schema ${fields.keySchemaId}.` : 'Events with the same key stay in order.',
          value: fields.key,
          onInput: (key) => setFields({ ...fields, key, hasKey: key !== '' }),
        }),
    h(Field, { label: 'Value format', options: KINDS, ...bind('kind') }),
    fields.kind !== 'none' &&
      h(Field, { label: 'Value', rows: 8, ...bind('value'), error: jsonError && `This is not valid JSON: ${jsonError}` }),
    h(Field, {
      label: 'Headers',
      rows: 2,
      hint: 'One per line: “name: value”, “name:: bytes as Base64”, or only a name',
      ...bind('headers'),
    }),
    h(
      'div',
      { class: 'fields' },
      h(Field, {
        label: 'Partition',
        hint: 'Leave empty to partition by key.',
        inputMode: 'numeric',
        pattern: '[0-9]*',
        ...bind('partition'),
      }),
      fields.kind === 'json' &&
        h(Field, {
          label: 'Schema id',
          hint: 'Optional. The server encodes the JSON with this schema.',
          inputMode: 'numeric',
          pattern: '[0-9]*',
          ...bind('schemaId'),
        }),
      h(Field, { label: 'Number of copies', type: 'number', min: 1, max: 10000, required: true, ...bind('count') }),
    ),
    result && h(PublishResult, { result, cluster, topic }),
  );
}

/** Shows the result of a publish request. */
function PublishResult({ result, cluster, topic }) {
  const partitions = Object.entries(result.partitions ?? {});
  return h(
    Notice,
    { tone: 'info' },
    `Committed: ${pluralize(result.count, 'event')}, `,
    partitions.map(([partition, { first_offset: first, last_offset: last }]) =>
      h(
        'a',
        { key: partition, href: link(['topic', cluster, topic], { partition, event: first === last ? `${partition}-${first}` : '' }) },
        `partition ${partition}, ${first === last ? `offset ${first}` : `offsets ${first} to ${last}`} `,
      ),
    ),
  );
}
