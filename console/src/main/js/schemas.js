/** The schema registries, and the schema validation of a topic. */

import { get, getAll, pathOf, sendJson } from './api.js';
import { useCommands } from './commands.js';
import { Diff } from './diff.js';
import { labelOf, number, timeToSecond } from './format.js';
import { prettyPrint } from './json.js';
import { NO_POLLING, useLive, useReloadOn } from './live.js';
import { can, canOperate, noneYet } from './permissions.js';
import { h } from './preact.js';
import { link, navigate, updateQuery, useRoute } from './route.js';
import { clusterColumn, Rows, Table } from './table.js';
import { CopyButton, ErrorNotice, Field, Loaded, PropertyCard, Section, View } from './ui.js';

const FORMATS = [
  { value: 'AVRO', label: 'Avro' },
  { value: 'JSON', label: 'JSON Schema' },
  { value: 'PROTOBUF', label: 'Protobuf' },
];

const MODES = [
  { value: 'off', label: 'Off' },
  { value: 'framed', label: 'Framed: stored with a schema id' },
  { value: 'plain', label: 'Plain: stored as JSON' },
];

const LEVELS = ['BACKWARD', 'BACKWARD_TRANSITIVE', 'FORWARD', 'FORWARD_TRANSITIVE', 'FULL', 'FULL_TRANSITIVE', 'NONE'];

const typeOf = (version) => version.schemaType ?? 'AVRO';
const subjectPath = (cluster, subject, ...rest) => pathOf('registry', cluster, 'subjects', subject, ...rest);

/** Returns a schema with one member per line, because serializers register JSON on a single line. */
function textOf({ schema }) {
  try {
    JSON.parse(schema);
  } catch {
    return schema; // Protobuf, or Avro with comments
  }
  return prettyPrint(schema);
}

/** Returns the command that adds a version. `nameFields` ask for the cluster and subject, unless `defaults` determine them. */
function registerCommand(title, nameFields, defaults) {
  const values = { schemaType: 'AVRO', ...defaults };
  const references = {
    name: 'references',
    label: 'References',
    isAdvanced: true,
    format: (list) => JSON.stringify(list),
    parse: (text) => JSON.parse(text || '[]'),
    input: { rows: 3, placeholder: '[{"name":"shop.Money","subject":"money","version":1}]' },
  };
  return {
    title,
    submitLabel: 'Register',
    fields: [
      ...nameFields,
      { name: 'schemaType', label: 'Format', input: { options: FORMATS } },
      { name: 'schema', label: 'Definition', input: { rows: 14, required: true } },
      references,
    ],
    values,
    perform: async (changes) => {
      const { cluster, subject, ...definition } = { ...values, ...changes };
      const { version } = await sendJson('POST', subjectPath(cluster, subject, 'versions'), definition);
      navigate(['schema', cluster, subject], { version });
      return `The schema is version ${version}.`;
    },
  };
}

/** An unavailable cluster does not hide the subjects of the others. */
async function loadSubjects(signal) {
  const clusters = (await getAll('/cluster', 'clusters', {}, signal)).clusters.map((cluster) => cluster.name);
  const latestOf = async (cluster) =>
    (await get(pathOf('registry', cluster, 'schemas'), { latestOnly: true }, signal)).map((version) => ({ ...version, cluster }));
  let problem = null;
  const skip = (error) => {
    problem = error;
    return [];
  };
  const rows = (await Promise.all(clusters.map((cluster) => latestOf(cluster).catch(skip)))).flat();
  return { clusters, rows, problem };
}

/** Lists the subjects of all clusters. */
export function Schemas() {
  const live = useLive(loadSubjects, [], 30_000);
  const commands = useCommands();
  const clusters = live.value?.clusters ?? [];
  const nameFields = [
    { name: 'cluster', label: 'Cluster', isShown: () => clusters.length > 1, input: { options: clusters } },
    { name: 'subject', label: 'Subject', input: { required: true, hint: 'For the values of the topic orders, use orders-value.' } },
  ];
  const register = registerCommand('Register a schema', nameFields, { cluster: clusters[0] ?? 'main' });
  const columns = [
    {
      name: 'subject',
      value: (row) => row.subject,
      show: (row) => h('a', { href: link(['schema', row.cluster, row.subject]) }, row.subject),
    },
    { name: 'format', value: (row) => labelOf(FORMATS, typeOf(row)) },
    { name: 'version', isNumber: true, value: (row) => row.version },
    { name: 'id', isNumber: true, isMinor: true, value: (row) => row.id },
  ];
  return h(
    View,
    { title: 'Schemas', actions: live.value && can('register') && commands.button(register.title, register, { class: 'main' }) },
    commands.output,
    h(ErrorNotice, { problem: live.value?.problem, retry: live.reload }),
    h(Loaded, { live }, ({ rows }) =>
      h(Table, {
        label: 'Subjects',
        columns: [...columns, ...clusterColumn(rows)],
        rows,
        keyOf: (row) => `${row.cluster}/${row.subject}`,
        search: (row) => `${row.subject} ${row.id}`,
        empty: noneYet('schemas', 'With one, a topic can validate its events, and Avro or Protobuf appears as JSON.'),
      }),
    ),
  );
}

/** Loads the selected version, by default the latest, and the one to compare it with, by default its predecessor. */
async function loadVersions(cluster, subject, query, signal) {
  const load = (version) => get(subjectPath(cluster, subject, 'versions', version), {}, signal);
  const numbers = await get(subjectPath(cluster, subject, 'versions'), {}, signal);
  const selected = await load(query.version ?? 'latest');
  const baseNumber = query.base ?? numbers.filter((each) => each < selected.version).pop() ?? 'none';
  const config = await get(pathOf('registry', cluster, 'config', subject), { defaultToGlobal: true }, signal);
  return { numbers, selected, base: baseNumber === 'none' ? null : await load(baseNumber), level: config.compatibilityLevel };
}

function changeButtons(commands, cluster, { selected, level }) {
  const { subject, references } = selected;
  const add = registerCommand('Add a version', [], {
    cluster,
    subject,
    references,
    schemaType: typeOf(selected),
    schema: textOf(selected),
  });
  const setLevel = {
    title: 'Change compatibility',
    submitLabel: 'Save',
    fields: [{ name: 'compatibility', label: 'Level', input: { options: LEVELS, hint: 'It applies to future versions.' } }],
    values: { compatibility: level },
    perform: (changes) =>
      sendJson('PUT', pathOf('registry', cluster, 'config', subject), { compatibility: level, ...changes }).then(
        () => 'The level was saved.',
      ),
  };
  const remove = {
    title: 'Delete this subject',
    text: `All versions of ${subject} in cluster ${cluster} will be soft-deleted. Stored events can still be decoded.`,
    submitLabel: 'Delete',
    kind: 'danger',
    perform: () => sendJson('DELETE', subjectPath(cluster, subject)).then(() => navigate(['schemas'])),
  };
  return [...(canOperate() ? [remove, setLevel] : []), ...(can('register') ? [add] : [])].map((command) =>
    commands.button(command.title, command, command === add ? { class: 'main' } : {}),
  );
}

/** One subject, with the differences between two of its versions. */
export function Subject({ cluster, name }) {
  const { query } = useRoute();
  const live = useLive((signal) => loadVersions(cluster, name, query, signal), [], NO_POLLING);
  useReloadOn(live, `${query.version} ${query.base}`);
  const commands = useCommands(live.reload);
  return h(
    View,
    { title: `Subject ${name}`, actions: live.value && changeButtons(commands, cluster, live.value) },
    commands.output,
    h(Loaded, { live }, (versions) => h(Versions, { cluster, ...versions })),
  );
}

function Versions({ cluster, numbers, selected, base, level }) {
  const referenceLink = ({ subject, version }) =>
    h('a', { href: link(['schema', cluster, subject], { version }) }, `${subject}, version ${version}`);
  const items = [
    ['Format', labelOf(FORMATS, typeOf(selected))],
    ['Schema id', h('code', null, selected.id)],
    ['Compatibility', level],
    ...(selected.references ?? []).map((reference) => [`Reference ${reference.name}`, referenceLink(reference)]),
  ];
  return [
    h(
      'div',
      { class: 'fields' },
      h(Field, { label: 'Version', options: numbers, value: selected.version, onInput: (version) => updateQuery({ version, base: '' }) }),
      h(Field, {
        label: 'Compare with',
        options: ['none', ...numbers],
        value: base?.version ?? 'none',
        onInput: (version) => updateQuery({ base: version }),
      }),
    ),
    h(PropertyCard, { items }),
    h(
      Section,
      {
        title: base ? `Changes from version ${base.version}` : 'Schema',
        actions: h(CopyButton, { text: selected.schema }, 'Copy the schema'),
      },
      h(Diff, { before: textOf(base ?? selected), after: textOf(selected) }),
    ),
  ];
}

async function loadValidation(cluster, name, signal) {
  const [topic, rejected, subjects] = await Promise.all([
    get(pathOf('topic', name), { cluster }, signal),
    get(pathOf('topic', name, 'rejections'), { cluster }, signal),
    get(pathOf('registry', cluster, 'subjects'), { subjectPrefix: `${name}-value` }, signal),
  ]);
  return { topic, rejected, hasSubject: subjects.includes(`${name}-value`) };
}

/** A topic's validation mode, and the values that it has recently rejected. */
export function TopicSchema({ cluster, name }) {
  const live = useLive((signal) => loadValidation(cluster, name, signal), [], 3000);
  const commands = useCommands(live.reload);
  const subject = `${name}-value`;
  const register = registerCommand('Register a schema', [], { cluster, subject });
  const change = {
    title: 'Change validation',
    submitLabel: 'Save',
    fields: [{ name: 'schema_validation', label: 'Mode', input: { options: MODES, hint: 'Stored events are not checked.' } }],
    values: live.value?.topic,
    perform: (changes) => sendJson('PATCH', pathOf('topic', name), { cluster, ...changes }).then(() => 'The setting was saved.'),
  };
  return h(Loaded, { live }, ({ topic, rejected, hasSubject }) => {
    const command = hasSubject ? change : register;
    const items = [
      ['Validation', labelOf(MODES, topic.schema_validation)],
      ['Subject', hasSubject ? h('a', { href: link(['schema', cluster, subject]) }, subject) : `${subject} (not registered)`],
      ['Rejected requests', [number(rejected.count), ' ', h('small', null, 'since the server started')]],
    ];
    return [
      commands.output,
      h(
        Section,
        { title: 'Schema', actions: canOperate() && !topic.internal && commands.button(command.title, command) },
        h(PropertyCard, { items }),
      ),
      h(Section, { title: 'Recent rejections' }, h(Rejections, { rejections: rejected.rejections })),
    ];
  });
}

function Rejections({ rejections }) {
  const columns = [
    { name: 'time', show: (rejection) => timeToSecond(rejection.at) },
    { name: 'producer', show: (rejection) => [rejection.protocol, rejection.principal].filter(Boolean).join(' · ') },
    { name: 'reason', isFlexible: true, show: (rejection) => h('div', { class: 'prose' }, rejection.detail) },
  ];
  const keyOf = (rejection) => rejections.indexOf(rejection);
  return h(Rows, {
    label: 'Recent rejections',
    columns,
    rows: rejections,
    keyOf,
    isShort: true,
    empty: 'No values were rejected since the server started.',
  });
}
