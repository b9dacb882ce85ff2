/** Access token management. */

import { getAll, pathOf, sendJson } from './api.js';
import { useCommands } from './commands.js';
import { deleteCommand } from './delete.js';
import { time } from './format.js';
import { useAction, useLive } from './live.js';
import { can } from './permissions.js';
import { h, useState } from './preact.js';
import { Table } from './table.js';
import { AdminOnly, CopyButton, Dialog, Field, Form, Notice, Section, useFields } from './ui.js';

const ROLES = [
  { value: '', label: 'None: only the grants below' },
  { value: 'operator', label: 'Operator: everything except tokens' },
  { value: 'admin', label: 'Administrator: full access' },
];

/** Lists all tokens with their permissions. Secrets are not available. */
export function Tokens() {
  const live = useLive((signal) => getAll('/token', 'tokens', {}, signal), []);
  const [isCreating, setCreating] = useState(false);
  const commands = useCommands(live.reload);
  const revoke = ({ name }) =>
    deleteCommand({
      noun: 'token',
      name,
      path: pathOf('token', name),
      summary: 'Connections that use this token, including streams, are closed within one second.',
      onDeleted: () => `Revoked ${name}.`,
    });
  const endCreation = () => {
    setCreating(false);
    live.reload();
  };
  const columns = [
    { name: 'name', value: (token) => token.name },
    { name: 'permissions', value: (token) => [token.role, ...token.grants].filter(Boolean).join(', ') },
    { name: 'expires', value: (token) => token.expires_at, show: (token) => (token.expires_at ? time(token.expires_at) : 'never') },
    {
      name: 'actions',
      isActions: true,
      show: (token) => can('administer') && commands.button(`Revoke ${token.name}`, revoke(token)),
    },
  ];
  return [
    h(
      Section,
      { title: 'Tokens', actions: can('administer') && h('button', { type: 'button', onClick: () => setCreating(true) }, 'Create a token') },
      commands.output,
      h(AdminOnly, { live }, ({ tokens }) => h(Table, { label: 'Tokens', columns, rows: tokens, keyOf: (token) => token.id })),
    ),
    isCreating && h(CreateToken, { onClose: endCreation }),
  ];
}

function CreateToken({ onClose }) {
  const { fields, bind } = useFields({ name: '', role: '', grants: '' });
  const [created, setCreated] = useState(null);
  const [create, state] = useAction(async () => {
    const grants = fields.grants.split(/,?\s+|,$/).filter(Boolean);
    setCreated(
      await sendJson('POST', '/token', {
        name: fields.name,
        ...(fields.role && { role: fields.role }),
        ...(grants.length > 0 && { grants }),
      }),
    );
  });
  return h(
    Dialog,
    { title: 'Create a token', onClose },
    created
      ? [
          h(Notice, { tone: 'warning' }, 'Copy the token now. The server does not store it, so it cannot be shown again.'),
          h('pre', { tabIndex: 0 }, created.token),
          h('div', { class: 'actions' }, h(CopyButton, { text: created.token }, 'Copy the token')),
        ]
      : h(
          Form,
          { submitLabel: 'Create', run: create, state },
          h(Field, { label: 'Name', required: true, ...bind('name') }),
          h(Field, { label: 'Role', options: ROLES, ...bind('role') }),
          h(Field, {
            label: 'Grants',
            rows: 3,
            hint: 'One per line, such as produce:orders, consume:orders@billing, read:orders?mine or webhook:orders@customer-*',
            ...bind('grants'),
          }),
        ),
  );
}
