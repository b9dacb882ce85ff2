/** The recovery of a controller quorum that has lost its majority. */

import { sendJson } from './api.js';
import { NO_POLLING, useAction, useLive } from './live.js';
import { canOperate } from './permissions.js';
import { h, useState } from './preact.js';
import { Dialog, Field, Form, Loaded, Notice, PropertyList } from './ui.js';

/** Offers the recovery while there is no controller. The dialog stays open when a controller appears, to show the result. */
export function QuorumStatus({ nodes, onRecovered }) {
  const [isOpen, setOpen] = useState(false);
  const hasController = nodes.some((node) => node.controller && node.state === 'up');
  return [
    !hasController &&
      h(
        Notice,
        { tone: 'idle' },
        'If two voters are lost for good, an operator can recover the controller quorum.',
        canOperate() && h('button', { type: 'button', onClick: () => setOpen(true) }, 'Plan a recovery'),
      ),
    isOpen && h(RecoverQuorum, { onRecovered, onClose: () => setOpen(false) }),
  ];
}

/** Shows the result of a dry run, and executes it after confirmation. The server rejects it if other nodes are unreachable by then. */
function RecoverQuorum({ onRecovered, onClose }) {
  const [typed, setTyped] = useState('');
  const [result, setResult] = useState(null);
  const live = useLive(() => sendJson('POST', '/quorum/recover', {}), [], NO_POLLING);
  const [recover, state] = useAction(async () => {
    setResult(await sendJson('POST', '/quorum/recover', { lost: live.value.lost, execute: true }));
    onRecovered();
  });
  const confirmation = (plan) =>
    h(
      Form,
      { submitLabel: 'Recover the quorum', kind: 'danger', run: recover, state, isDisabled: typed !== 'recover' },
      h(RecoveryReport, { report: plan }),
      h('p', null, 'Make sure that all lost nodes are stopped, and not merely unreachable. Event data is not modified.'),
      h(Field, { label: 'Type recover to confirm', value: typed, onInput: setTyped }),
    );
  return h(
    Dialog,
    { title: 'Recover the controller quorum', onClose },
    result
      ? [
          h(Notice, null, 'The quorum was recovered. Check the tokens and clusters, and then replace or remove each lost node.'),
          h(RecoveryReport, { report: result }),
        ]
      : h(Loaded, { live }, confirmation),
  );
}

function RecoveryReport({ report }) {
  const ids = (nodes) => nodes.join(', ') || 'none';
  return [
    h(PropertyList, {
      items: [
        ['Surviving nodes', ids(report.survivors)],
        ['Lost nodes', ids(report.lost)],
        ['New voters', ids(report.voters)],
      ],
    }),
    report.warnings.map((warning) => h(Notice, { tone: 'warning', key: warning }, `Warning: ${warning}`)),
  ];
}
