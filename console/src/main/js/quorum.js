/** The recovery of a controller quorum that has lost its majority. */

import { sendJson } from './api.js';
import { Confirmation, useConfirmation } from './confirmation.js';
import { capitalize } from './format.js';
import { canOperate } from './permissions.js';
import { h, useState } from './preact.js';
import { Dialog, Notice, PropertyList } from './ui.js';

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

/** Confirms the result of a dry run. Its lost nodes are the confirmation: the server rejects it if others are unreachable by then. */
function RecoverQuorum({ onRecovered, onClose }) {
  const [report, setReport] = useState(null);
  const recover = async (fields) => {
    const latest = await sendJson('POST', '/quorum/recover', fields);
    setReport(latest);
    return latest;
  };
  const confirmation = useConfirmation({
    inputs: 'quorum',
    plan: async () => planOf(await recover({})),
    perform: ({ confirm: lost }) => recover({ lost, execute: true }).then(onRecovered),
    isPlannedAtOnce: true,
  });
  return h(
    Dialog,
    { title: 'Recover the controller quorum', onClose },
    report?.executed
      ? [
          h(Notice, null, 'The quorum was recovered. Check the tokens and clusters, and then replace or remove each lost node.'),
          h(Nodes, { report }),
          report.warnings.map((warning) => h(Notice, { tone: 'warning', key: warning }, capitalize(warning))),
        ]
      : h(
          Confirmation,
          { confirmation, submitLabel: 'Recover the quorum', kind: 'danger', name: 'recover' },
          h('p', null, 'Make sure that all lost nodes are stopped, and not merely unreachable. Event data is not modified.'),
          confirmation.plan && h(Nodes, { report }),
        ),
  );
}

function planOf({ lost, warnings }) {
  return { confirmation: lost, consequences: warnings.map((warning) => ({ message: capitalize(warning) })) };
}

function Nodes({ report }) {
  const ids = (nodes) => nodes.join(', ') || 'none';
  return h(PropertyList, {
    items: [
      ['Surviving nodes', ids(report.survivors)],
      ['Lost nodes', ids(report.lost)],
      ['New voters', ids(report.voters)],
    ],
  });
}
