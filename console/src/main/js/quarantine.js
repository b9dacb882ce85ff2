/** Quarantined broker directories. */

import { bytes, time } from './format.js';
import { h } from './preact.js';
import { Notice, Section } from './ui.js';

const REASONS = {
  'no-identity': 'it has no broker identity',
  'older-copy': 'it is a stale copy from before its broker last started',
  replaced: 'it is from before its broker was recreated',
  'other-cluster': 'it belongs to another cluster',
  'other-broker': 'it belongs to another broker',
};

/**
 * Lists the directories. Renders nothing if there are none.
 *
 * @param {{directories: (!Array<!QuarantinedDirectory>|undefined)}} properties
 */
export function QuarantinedDirectories({ directories = [] }) {
  return (
    directories.length > 0 &&
    h(
      Section,
      { title: 'Quarantined directories' },
      h('p', null, 'No broker uses these directories. Keep them until you are sure that no data is missing.'),
      directories.map(({ node, path, size_bytes: size, since, reason }) =>
        h(
          Notice,
          { tone: 'warning', key: `${node}:${path}` },
          h('code', null, path),
          ` on node ${node}`,
          h('br'),
          `${bytes(size)} since ${time(since)}: ${REASONS[reason] ?? reason}`,
        ),
      ),
    )
  );
}
