/** Shows the states of replicas, as the server reports them. */

import { number, pluralize } from './format.js';
import { h } from './preact.js';

/** The maximum number of partitions shown per topic, broker and state. */
const MAX_PARTITIONS = 50;

/** The tone and the name of each state, in the order in which they are listed. */
const STATES = {
  leader: { tone: 'active', text: 'leader' },
  in_sync: { tone: 'good', text: 'in sync' },
  behind: { tone: 'warning', text: 'behind' },
  no_leader: { tone: 'error', text: 'no leader' },
  offline: { tone: 'error', text: 'offline' },
};

function totalLag(replicas) {
  return replicas.reduce((sum, replica) => sum + replica.lag, 0);
}

/** Describes replicas that have one state, such as “behind by 1,200 events”. */
function describe(replicas) {
  const { state } = replicas[0];
  const lag = totalLag(replicas);
  if (lag === 0) {
    return STATES[state].text;
  }
  return state === 'behind' ? `behind by ${pluralize(lag, 'event')}` : `in sync, ${number(lag)} pending`;
}

function byState(replicas) {
  return Object.keys(STATES)
    .map((state) => replicas.filter((replica) => replica.state === state))
    .filter((group) => group.length > 0);
}

/** Returns a broker's replicas of a topic, each with its `partition`, `state` and `lag`. */
export function replicasOn(broker, topic) {
  return topic.partition_details.flatMap(({ partition, replica_states: replicas }) =>
    replicas.filter((replica) => replica.broker === broker).map((replica) => ({ ...replica, partition })),
  );
}

/** Returns the badge that sums up a broker's replicas by their worst state, or null if it has none. */
export function summaryOf(replicas) {
  const worst = byState(replicas).at(-1);
  if (!worst) {
    return null;
  }
  const [{ state }] = worst;
  const isHealthy = state === 'leader' || state === 'in_sync';
  return isHealthy
    ? { tone: 'good', text: 'All replicas in sync' }
    : { tone: STATES[state].tone, text: `${pluralize(worst.length, 'replica')}: ${describe(worst)}` };
}

/** Lists the partitions of a broker's replicas, with one line for each state. */
export function PartitionsByState({ replicas }) {
  const lineOf = (group) => {
    const [{ state }] = group;
    return h(
      'div',
      { key: state, class: `replicas ${state} ${STATES[state].tone}` },
      h('span', { class: 'state' }, describe(group)),
      h(
        'span',
        null,
        group.slice(0, MAX_PARTITIONS).map(({ partition }) => [' ', h('span', { class: 'partition' }, partition)]),
        group.length > MAX_PARTITIONS && ` and ${number(group.length - MAX_PARTITIONS)} more`,
      ),
    );
  };
  return byState(replicas).map(lineOf);
}

/** Names the broker and the state of each replica of one partition. */
export function ReplicaStates({ replicas }) {
  return replicas.map((replica) => [
    h('span', { key: replica.broker, class: `badge ${STATES[replica.state].tone}` }, `${replica.broker}: ${describe([replica])}`),
    ' ',
  ]);
}
