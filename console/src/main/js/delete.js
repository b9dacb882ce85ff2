/** Deletes resources after confirmation. */

import { sendDelete } from './api.js';
import { useCommands } from './commands.js';
import { planned } from './confirmation.js';
import { h } from './preact.js';
import { Section } from './ui.js';

/**
 * Returns the command that deletes the resource at the API path `path`, after the user has typed its name.
 *
 * @param {{noun: string, name: string, path: string, cluster: (string|undefined), summary: string, onDeleted: function(): ?,
 *   hasPlan: (boolean|undefined), canForce: (boolean|undefined)}} deletion without a plan, `summary` alone describes the consequences
 */
export function deleteCommand({ noun, name, path, cluster, summary, onDeleted, hasPlan = true, canForce }) {
  const { plan, perform } = planned((fields) => sendDelete(path, { cluster, ...fields }), onDeleted);
  const command = { title: `Delete ${noun} ${name}`, submitLabel: `Delete ${noun}`, kind: 'danger', name, canForce, perform };
  return hasPlan ? { ...command, text: summary, plan } : { ...command, text: `In cluster ${cluster}. ${summary}` };
}

/** The button of a `deleteCommand`. It is placed at the end of a view, away from routine actions. */
export function DeleteSection(deletion) {
  const commands = useCommands();
  const button = commands.button(`Delete this ${deletion.noun}`, deleteCommand(deletion), { class: 'danger' });
  return h(
    Section,
    { title: 'Danger zone' },
    commands.output,
    h('div', { class: 'card title' }, h('span', { class: 'muted' }, deletion.summary), button),
  );
}
