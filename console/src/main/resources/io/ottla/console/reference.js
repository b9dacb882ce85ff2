/** The interactive HTTP API reference, rendered from the OpenAPI document. */

import { get, Problem, send, urlOf } from './api.js';
import { truncate } from './format.js';
import { prettyPrint } from './json.js';
import { NO_POLLING, useAction, useLive } from './live.js';
import { isReadOnly } from './permissions.js';
import { h, useEffect, useRef, useState } from './preact.js';
import { link } from './route.js';
import { Badge, Field, Form, Loaded, Section, useFields, View } from './ui.js';

const TONES = { get: 'idle', post: 'good', put: 'warning', patch: 'warning', delete: 'error' };

/** Responses are truncated at this length, because they can be streams. */
const MAX_CHARACTERS = 100_000;

/** Returns a copy of the node with every `$ref` inlined. The document must not contain reference cycles. */
function resolveRefs(node, root) {
  if (node === null || typeof node !== 'object') {
    return node;
  }
  if (Array.isArray(node)) {
    return node.map((item) => resolveRefs(item, root));
  }
  const { '$ref': target, ...own } = node;
  const inherited = target && resolveRefs(target.split('/').slice(1).reduce((parent, name) => parent[name], root), root);
  return { ...inherited, ...Object.fromEntries(Object.entries(own).map(([name, value]) => [name, resolveRefs(value, root)])) };
}

function operationsOf(api) {
  return Object.entries(api.paths).flatMap(([path, item]) =>
    Object.keys(item)
      .filter((method) => method in TONES)
      .map((method) => ({ ...item[method], path, method, parameters: [...(item.parameters ?? []), ...(item[method].parameters ?? [])] })),
  );
}

/** Shows the list of operations, or the operation whose `operationId` is `id`. */
export function Reference({ id }) {
  const live = useLive((signal) => get('/docs/openapi.json', {}, signal), [], NO_POLLING);
  const operations = live.value ? operationsOf(live.value) : [];
  const selected = operations.find((each) => each.operationId === id);
  return h(
    View,
    {
      title: selected ? `${selected.method.toUpperCase()} ${selected.path}` : 'HTTP API',
      actions: selected ? h('a', { href: link(['api']) }, 'All operations') : h('a', { href: urlOf('/openapi.yaml') }, 'openapi.yaml'),
    },
    h(Loaded, { live }, (api) => (selected ? h(Operation, { operation: resolveRefs(selected, api) }) : h(Index, { api, operations }))),
  );
}

function Index({ api, operations }) {
  const entry = ({ operationId, method, path, summary }) =>
    h('a', { class: 'operation', href: link(['api', operationId]) }, h(Badge, { tone: TONES[method], text: method.toUpperCase() }), h('code', null, path), h('span', { class: 'muted' }, summary));
  return [
    h('details', { class: 'card' }, h('summary', null, 'Getting started and API conventions'), h(Prose, { text: api.info.description })),
    api.tags.map(({ name, description }) =>
      h(Section, { title: name, actions: h('small', null, description) }, h('div', { class: 'rows' }, operations.filter((each) => each.tags.includes(name)).map(entry))),
    ),
  ];
}

/** Renders the Markdown subset used in descriptions: paragraphs, lists, code and bold text. */
function Prose({ text = '' }) {
  const inline = (line) =>
    line.split(/(\*\*.+?\*\*|`[^`]+`)/).map((part, index) => (index % 2 === 0 ? part : part[0] === '`' ? h('code', null, part.slice(1, -1)) : h('strong', null, inline(part.slice(2, -2)))));
  return text && h('p', { class: 'prose' }, inline(text.trim().replace(/(\S)\n(?!\n|- |\d\. |\|) */g, '$1 ')));
}

function Operation({ operation }) {
  const { summary, description, parameters, requestBody, responses } = operation;
  const part = (title, entries) => entries.length > 0 && h(Section, { title }, h('div', { class: 'card' }, entries));
  const bodies = (content, isOpen) => Object.entries(content ?? {}).map(([label, { schema }]) => h(Members, { label, schema, isOpen }));
  return [
    h(Prose, { text: `${summary}. ${description ?? ''}` }),
    h(
      'div',
      { class: 'columns' },
      h(
        'div',
        null,
        part('Parameters', parameters.map((each) => h(Entry, { name: each.name, parameterLocation: `in the ${each.in}`, isRequired: each.required, schema: { ...each.schema, description: each.description ?? each.schema?.description } }))),
        part('Request body', bodies(requestBody?.content, true)),
        part('Responses', Object.entries(responses).map(([status, each]) => h('div', { class: 'entry' }, h('strong', null, status), h(Prose, { text: each.description }), bodies(each.content, false)))),
      ),
      h(Section, { title: 'Try it' }, h('div', { class: 'card' }, h(RequestForm, { operation }))),
    ),
  ];
}

/** A parameter or a field, with its type and its bounds. */
function Entry({ name, parameterLocation, isRequired, schema }) {
  const bounds = ['minimum', 'maximum', 'maxLength', 'maxItems', 'pattern', 'default'].filter((key) => key in schema).map((key) => `${key} ${schema[key]}`);
  const notes = [[schema.enum ?? schema.type ?? []].flat().join(' | '), parameterLocation, isRequired && 'required', ...bounds].filter(Boolean);
  return h('div', { class: 'entry' }, h('strong', null, name), ' ', h('small', null, notes.join(' · ')), h(Prose, { text: schema.description }), entriesOf(schema).length > 0 && h(Members, { label: 'Details', schema }));
}

/** Returns the properties of an object or of an array's items, and the variants of a union. */
function entriesOf(schema) {
  return [
    ...Object.entries(schema.properties ?? {}).map(([name, field]) => ({ name, schema: { ...field }, isRequired: schema.required?.includes(name) })),
    ...(schema.oneOf ?? schema.anyOf ?? []).map((variant, index) => ({ name: variant.title ?? `Variant ${index + 1}`, schema: variant })),
    ...[schema.items, schema.additionalProperties, ...(schema.allOf ?? [])].filter(Boolean).flatMap(entriesOf),
  ];
}

function Members({ label, schema = {}, isOpen = false }) {
  const entries = entriesOf(schema).map((entry) => h(Entry, entry));
  return h('details', { open: isOpen }, h('summary', null, label), entries.length > 0 ? entries : h(Prose, { text: schema.description ?? schema.type }));
}

function exampleOf(described) {
  return described.example ?? Object.values(described.examples ?? {})[0]?.value;
}

function exampleTarget({ path, parameters }) {
  const given = parameters.filter((each) => exampleOf(each) !== undefined);
  const query = given.filter((each) => each.in === 'query').map((each) => `${each.name}=${encodeURIComponent(exampleOf(each))}`);
  return given.reduce((text, each) => text.replace(`{${each.name}}`, exampleOf(each)), path) + (query.length ? `?${query.join('&')}` : '');
}

function exampleBody(content, type) {
  const example = exampleOf(content[type] ?? {}) ?? '';
  return { type, body: typeof example === 'string' ? example : JSON.stringify(example, null, 2) };
}

/** Sends a request with the user's token, and displays the response as it arrives. */
function RequestForm({ operation }) {
  const content = operation.requestBody?.content ?? {};
  const types = Object.keys(content);
  const { fields, setFields, bind } = useFields({ target: exampleTarget(operation), headers: '', ...exampleBody(content, types[0]) });
  const [response, setResponse] = useState(null);
  const abortController = useRef(new AbortController());
  useEffect(() => () => abortController.current.abort(), []);
  const [run, state] = useAction(async () => {
    setResponse(null);
    const typed = [...fields.headers.matchAll(/^([^:\n]+):(.*)$/gm)].map(([, name, value]) => [name.trim(), value.trim()]);
    const headers = { Accept: '*/*', ...(fields.type && { 'Content-Type': fields.type }), ...Object.fromEntries(typed) };
    try {
      await displayResponse(await send(operation.method.toUpperCase(), fields.target, { headers, body: fields.type && fields.body, signal: abortController.current.signal }), setResponse);
    } catch (problem) {
      if (!(problem instanceof Problem) || problem.status === 0) {
        throw problem;
      }
      setResponse({ status: problem.status, text: JSON.stringify(problem.document, null, 2) });
    }
  });
  return [
    h(
      Form,
      { submitLabel: 'Send', kind: operation.method === 'delete' ? 'danger' : '', run, state, isDisabled: isReadOnly() && operation.method !== 'get' },
      h(Field, { label: 'Path and query', required: true, pattern: '/.*', hint: 'This sends a real request to this server.', ...bind('target') }),
      h(Field, { label: 'Headers', rows: 1, placeholder: 'Name: value', ...bind('headers') }),
      types.length > 1 && h(Field, { label: 'Content type', options: types, value: fields.type, onInput: (type) => setFields({ ...fields, ...exampleBody(content, type) }) }),
      fields.type && h(Field, { label: 'Body', rows: 8, ...bind('body') }),
    ),
    response && [h('p', { role: 'status' }, h(Badge, { tone: response.status < 400 ? 'good' : 'error', text: `Status ${response.status}` })), response.text && h('pre', { tabIndex: 0 }, response.text)],
  ];
}

async function displayResponse({ status, headers, body }, setResponse) {
  const reader = body?.getReader();
  const decoder = new TextDecoder();
  let text = '';
  for (let chunk = await reader?.read(); chunk && !chunk.done; chunk = await reader.read()) {
    text += decoder.decode(chunk.value, { stream: true });
    if (text.length > MAX_CHARACTERS) {
      setResponse({ status, text: truncate(text, MAX_CHARACTERS) });
      await reader.cancel();
      return;
    }
    setResponse({ status, text });
  }
  setResponse({ status, text: headers.get('Content-Type') === 'application/json' ? prettyPrint(text) : text });
}
