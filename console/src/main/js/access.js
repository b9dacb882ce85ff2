/** The Access view: permissions, tokens and the audit log. */

import { get, getAll } from './api.js';
import { time } from './format.js';
import { NO_POLLING, useLive } from './live.js';
import { h } from './preact.js';
import { Table } from './table.js';
import { Tokens } from './tokens.js';
import { AdminOnly, Loaded, Notice, Tabs, View } from './ui.js';

const TABS = [
  ['', 'You'],
  ['audit', 'Audit log'],
];

/** Tabs for the current principal and all tokens, and for the audit log. */
export function Access({ tab = '' }) {
  return h(
    View,
    { title: 'Access' },
    h(Tabs, { label: 'Access', base: ['access'], tabs: TABS, current: tab }),
    tab === '' && h(CurrentPrincipal),
    tab === 'audit' && h(Audit),
  );
}

function CurrentPrincipal() {
  const live = useLive((signal) => get('/caller', {}, signal), [], NO_POLLING);
  return h(Loaded, { live }, (principal) =>
    principal.authentication === 'none'
      ? h(
          Notice,
          { tone: 'warning' },
          h('strong', null, 'Authentication is off.'),
          ' Anyone who can reach this server has full access. Start it with ',
          h('kbd', null, '--token-file'),
          ' to require a token.',
        )
      : [h('p', null, 'Signed in as ', h('strong', null, principal.name), `. Permissions: ${principal.permissions.join(', ')}`), h(Tokens)],
  );
}

function Audit() {
  const live = useLive((signal) => getAll('/audit', 'entries', {}, signal), []);
  const columns = [
    { name: 'time', value: (entry) => entry.time, show: (entry) => h('time', null, time(entry.time)) },
    { name: 'outcome', value: (entry) => (entry.error ? `${entry.outcome}: ${entry.error}` : entry.outcome) },
    { name: 'caller', title: 'principal', value: (entry) => entry.caller },
    { name: 'operation', value: (entry) => (entry.operation === 'request' ? `${entry.method} ${entry.path}` : entry.operation) },
    { name: 'resource', value: (entry) => entry.resource },
    { name: 'cluster', isMinor: true, value: (entry) => entry.cluster },
    {
      name: 'fields',
      isMinor: true,
      value: (entry) =>
        Object.entries(entry.fields)
          .map(([name, value]) => `${name}=${value}`)
          .join(' '),
    },
    { name: 'credential', isMinor: true, value: (entry) => entry.credential },
  ];
  return h(AdminOnly, { live }, ({ entries }) =>
    h(Table, {
      label: 'Audit log',
      columns,
      rows: entries,
      keyOf: (entry) => JSON.stringify(entry),
      defaultSort: '-time',
      empty: 'No changes since the server started.',
    }),
  );
}
