/** The version and the feature level of the deployment. */

import { get } from './api.js';
import { useLive } from './live.js';
import { h } from './preact.js';
import { IfPermitted, Notice, PropertyCard, Section } from './ui.js';

/** Lists the version of each node, or only one if they are all the same. */
function versions(nodes) {
  return nodes.every((node) => node.version === nodes[0].version)
    ? nodes[0].version
    : nodes.map((node) => `node ${node.id}: ${node.version ?? 'unreachable'}`).join(', ');
}

/** Shows the progress of a rolling upgrade, and the command that completes it. */
export function Features() {
  const live = useLive((signal) => get('/feature', {}, signal), [], 30_000);
  return h(IfPermitted, { live }, ({ level, available_level, nodes }) =>
    h(
      Section,
      { title: 'Version' },
      available_level > level &&
        h(
          Notice,
          null,
          `Feature level ${available_level} is available. When you no longer need to downgrade, run `,
          h('code', null, 'ottla feature upgrade'),
        ),
      h(PropertyCard, {
        items: [
          ['Ottla', versions(nodes)],
          available_level > 1 && ['Feature level', `${level}`], // it means nothing while there is only one
        ],
      }),
    ),
  );
}
