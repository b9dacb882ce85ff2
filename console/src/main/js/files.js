/** Forms that import a file into a topic, and export a topic to a file. */

import { Problem, send } from './api.js';
import { number, pluralize } from './format.js';
import { useAction, useIdempotencyKey } from './live.js';
import { useTopicPermissions } from './permissions.js';
import { h, useState } from './preact.js';
import { parseTime, TimeField } from './times.js';
import { Field, Form, Notice, Section, useFields } from './ui.js';

const FILE_FORMATS = [
  { value: 'application/json', label: 'JSON: an array, or a sequence of values' },
  { value: 'application/x-ndjson', label: 'NDJSON: one value per line' },
  { value: 'text/csv', label: 'CSV with a header' },
];
const RECORD_KINDS = [
  { value: 'value', label: 'The value of an event' },
  { value: 'dump', label: 'A whole event, as in an export' },
];
const SEPARATORS = [
  { value: '', label: 'Default: a comma' },
  { value: ',', label: 'Comma' },
  { value: ';', label: 'Semicolon' },
  { value: 'tab', label: 'Tab' },
  { value: '|', label: 'Vertical bar' },
];
const EXPORT_FORMATS = [
  { value: 'ndjson', label: 'NDJSON' },
  { value: 'csv', label: 'CSV' },
];

/** The tab for both directions. */
export function Files({ cluster, topic }) {
  const { canProduce } = useTopicPermissions(cluster, topic);
  return [
    canProduce && h(Section, { title: 'Import a file' }, h(ImportForm, { cluster, topic })),
    h(Section, { title: 'Export to a file' }, h(ExportForm, { cluster, topic })),
  ];
}

/** Returns the format and separator that a file's name suggests. */
function formatOfName(name) {
  const extension = name.toLowerCase().replace(/\.gz$/, '').split('.').at(-1);
  const types = { csv: 'text/csv', tsv: 'text/csv', ndjson: 'application/x-ndjson', jsonl: 'application/x-ndjson' };
  return { type: types[extension] ?? 'application/json', separator: extension === 'tsv' ? 'tab' : '' };
}

/** Adds to the error of an import where it stopped, and what it has stored. */
function withProgress(problem) {
  const { line, count } = problem.document ?? {};
  const stored = count === undefined ? 'Some events may have been stored.' : `Stored so far: ${pluralize(count, 'event')}.`;
  const detail = `${line ? `Line ${number(line)}: ` : ''}${problem.message} ${stored}`;
  return problem.document?.may_be_appended === false && !line ? problem : new Problem(problem.status, { ...problem.document, detail });
}

function ImportForm({ cluster, topic }) {
  const initial = { file: null, ...formatOfName(''), records: 'value', types: '', key: '', id: '', timestamp: '' };
  const { fields, setFields, bind } = useFields(initial);
  const [result, setResult] = useState(null);
  const isCsv = fields.type === 'text/csv';
  const hasValues = isCsv || fields.records === 'value';
  const once = useIdempotencyKey(fields);
  const [run, state] = useAction(async () => {
    setResult(null);
    const { file, type, records, separator, types, key, id, timestamp } = fields;
    const query = { cluster, topic, ...(isCsv ? { separator, types } : { records }), ...(hasValues && { key, id, timestamp }) };
    const headers = { 'Content-Type': type, ...(/\.gz$/i.test(file.name) && { 'Content-Encoding': 'gzip' }) };
    try {
      setResult(await once(async (key) => (await send('POST', '/import', { query, headers: { ...headers, ...key }, body: file })).json()));
    } catch (problem) {
      throw withProgress(problem);
    }
  });
  const choose = ({ target: { files } }) => setFields({ ...fields, file: files[0] ?? null, ...formatOfName(files[0]?.name ?? '') });
  return h(
    Form,
    { submitLabel: 'Import', run, state, isDisabled: fields.file === null },
    h(Field, { label: 'File', hint: 'In UTF-8. It may be gzipped.', type: 'file', onInput: () => {}, onChange: choose }),
    h(
      'div',
      { class: 'fields' },
      h(Field, { label: 'File format', options: FILE_FORMATS, ...bind('type') }),
      !isCsv && h(Field, { label: 'Each record is', options: RECORD_KINDS, ...bind('records') }),
      isCsv && h(Field, { label: 'Separator', options: SEPARATORS, ...bind('separator') }),
      isCsv && h(Field, { label: 'Column types', hint: 'Such as total:number,paid:boolean. Other cells stay text.', ...bind('types') }),
    ),
    hasValues &&
      h(
        'div',
        { class: 'fields' },
        h(Field, { label: 'Key field', hint: 'Optional, such as /customer', ...bind('key') }),
        h(Field, { label: 'Id field', hint: 'With ids, a repeated import stores nothing twice.', ...bind('id') }),
        h(Field, { label: 'Timestamp field', hint: 'Optional, such as /time', ...bind('timestamp') }),
      ),
    result &&
      h(
        Notice,
        { tone: 'info' },
        `Imported ${pluralize(result.count, 'event')}`,
        result.repeated_count > 0 && `, of which ${number(result.repeated_count)} had been stored before`,
        '.',
      ),
  );
}

function ExportForm({ cluster, topic }) {
  const { fields, bind } = useFields({ format: 'ndjson', from: '', until: '', filter: '', columns: '' });
  const [run, state] = useAction(async () => {
    const { columns, format, filter, from, until } = fields;
    const range = { format, filter, from: parseTime(from), until: parseTime(until) };
    const response = await send('GET', '/export', { query: { cluster, topic, ...range, ...(fields.format === 'csv' && { columns }) } });
    const file = await response.blob().catch(() => {
      const hint = filter ? ' The filter may have failed on an event, for example because a field has the wrong type.' : '';
      throw new Problem(0, { code: 'no_response', detail: `The export was cut short, so nothing was saved.${hint}` });
    });
    const link = Object.assign(document.createElement('a'), { href: URL.createObjectURL(file), download: `${topic}.${fields.format}` });
    link.click();
    URL.revokeObjectURL(link.href);
  });
  return h(
    Form,
    { submitLabel: 'Export', run, state },
    h(
      'div',
      { class: 'fields' },
      h(Field, { label: 'Export format', options: EXPORT_FORMATS, ...bind('format') }),
      h(TimeField, { label: 'From', hint: 'Optional.', ...bind('from') }),
      h(TimeField, { label: 'Until', hint: 'Optional and exclusive.', ...bind('until') }),
    ),
    h(Field, { label: 'Filter expression', hint: 'Optional, such as value.total > 100', ...bind('filter') }),
    fields.format === 'csv' &&
      h(Field, { label: 'Columns', hint: 'Such as timestamp,key,/total. Leave empty for whole events.', ...bind('columns') }),
  );
}
