/** Deletes resources after confirmation. */

import { send } from './api.js';
import { useAction } from './live.js';
import { h, useState } from './preact.js';
import { Dialog, Field, Form, Section } from './ui.js';

/**
 * The delete button with its confirmation. It is placed at the end of a view, away from routine actions.
 *
 * @param {{noun: string, name: string, path: string, cluster: (string|undefined), summary: string, onDeleted: function(): void,
 *   children: ?}} properties `summary` is shown next to the button; the others are passed to `DeleteDialog`
 */
export function DeleteSection({ summary, children, ...deletion }) {
  const [isOpen, setOpen] = useState(false);
  const button = h('button', { type: 'button', class: 'danger', onClick: () => setOpen(true) }, `Delete this ${deletion.noun}`);
  return [
    h(Section, { title: 'Danger zone' }, h('div', { class: 'card title' }, h('span', { class: 'muted' }, summary), button)),
    isOpen && h(DeleteDialog, { ...deletion, onClose: () => setOpen(false) }, children ?? h('p', null, summary)),
  ];
}

/** Deletes the resource at the API path `path` after the user has typed its name. `children` describes the consequences. */
export function DeleteDialog({ noun, name, path, cluster, onDeleted, onClose, children }) {
  const [typed, setTyped] = useState('');
  const [run, state] = useAction(async (force) => {
    await send('DELETE', path, { query: { cluster, force } });
    onClose();
    onDeleted();
  });
  return h(
    Dialog,
    { title: `Delete ${noun} ${name}`, onClose },
    h(
      Form,
      { submitLabel: `Delete ${noun}`, kind: 'danger', run, state, isDisabled: typed !== name },
      children,
      h(Field, { label: `Type ${name} to confirm`, value: typed, onInput: setTyped }),
    ),
  );
}
