/** Health alerts, derived from the readiness check and from metrics. */

import { get, send } from './api.js';
import { bytes, number, pluralize } from './format.js';
import { useLive } from './live.js';
import { h } from './preact.js';
import { HealthStatus, Loaded, Notice } from './ui.js';

const METRICS = ['ottla_disk_free_bytes', 'ottla_disk_reserve_bytes', 'ottla_replica_lag_entries', 'ottla_replica_stalled'];

/** The replica lag above which an alert is shown. Matches the Prometheus alert rule. */
const MAX_LAG_ENTRIES = 10_000;

/**
 * Fetches the current alerts: outages from the readiness check, and early warnings from metrics.
 *
 * @param {!AbortSignal} signal
 * @return {!Promise<!Array<{text: string, tone: string}>>}
 */
async function fetchAlerts(signal) {
  const [unready, metrics] = await Promise.all([fetchReadinessAlerts(signal), fetchMetrics(signal)]);
  return [...unready, ...diskAlerts(metrics), ...replicaAlerts(metrics)];
}

async function fetchReadinessAlerts(signal) {
  try {
    const { warnings = [] } = await get('/health/ready', {}, signal);
    return warnings.map((text) => ({ text, tone: 'warning' }));
  } catch (problem) {
    if (problem.document?.reasons) {
      return problem.document.reasons.map((text) => ({ text, tone: 'error' }));
    }
    throw problem;
  }
}

/** Fetches the metric samples with their labels. Returns an empty list if the user lacks permission. */
async function fetchMetrics(signal) {
  try {
    const response = await send('GET', '/metrics', { query: { names: METRICS.join(',') }, headers: { Accept: 'text/plain' }, signal });
    const lines = (await response.text()).matchAll(/^(\w+)\{(.*)\} (\S+)$/gm);
    return [...lines].map(([, name, labels, value]) => ({
      name,
      labels: Object.fromEntries([...labels.matchAll(/(\w+)="((?:[^"\\]|\\.)*)"/g)].map(([, label, text]) => [label, text])),
      value: Number(value),
    }));
  } catch (problem) {
    if (problem.status === 403) {
      return [];
    }
    throw problem;
  }
}

/** Returns the free and the reserved space of each disk. */
function disksIn(metrics) {
  const reserves = metrics.filter((metric) => metric.name === 'ottla_disk_reserve_bytes');
  return metrics
    .filter((metric) => metric.name === 'ottla_disk_free_bytes')
    .map(({ labels: { data_directory: directory }, value }) => ({
      directory,
      freeBytes: value,
      reserveBytes: reserves.find((each) => each.labels.data_directory === directory)?.value ?? 0,
    }));
}

function diskAlerts(metrics) {
  return disksIn(metrics)
    .filter((disk) => disk.freeBytes < 2 * disk.reserveBytes)
    .map(({ directory, freeBytes, reserveBytes }) =>
      freeBytes < reserveBytes
        ? {
            tone: 'error',
            text: `The disk of ${directory} is full: ${bytes(freeBytes)} free, and publishing requires ${bytes(reserveBytes)}.`,
          }
        : {
            tone: 'warning',
            text: `The disk of ${directory} is nearly full: ${bytes(freeBytes)} free. Ottla rejects new events below ${bytes(reserveBytes)}.`,
          },
    );
}

function replicaAlerts(metrics) {
  return metrics.flatMap(({ name, labels, value }) => {
    const replica = `The replica of group ${labels.raft_group} on broker ${labels.broker} of cluster ${labels.cluster}`;
    if (name === 'ottla_replica_stalled' && value === 1) {
      return [{ tone: 'error', text: `${replica} is stalled. Its disk may be unresponsive.` }];
    }
    return name === 'ottla_replica_lag_entries' && value > MAX_LAG_ENTRIES
      ? [{ tone: 'warning', text: `${replica} is ${number(value)} entries behind.` }]
      : [];
  });
}

/** Fetches the disk usage of the node that serves the console. */
export async function fetchDisks(signal) {
  return disksIn(await fetchMetrics(signal));
}

/** Returns whether a text contains a whole name, which may end a sentence. */
function mentions(text, name) {
  return text.split(/[^\w.-]+/).some((word) => word === name || word === `${name}.`);
}

/**
 * Shows one line per alert, or a single healthy status. Polls less often than other views, because metrics are computed per request.
 *
 * @param {{cluster: (string|undefined), isEmpty: (boolean|undefined), brokers: (!Array<Broker>|undefined)}} properties `cluster`
 *   restricts the list to alerts that name it; `isEmpty` means that there are no topics
 */
export function Alerts({ cluster, isEmpty = false, brokers = [] }) {
  const down = brokers.filter((broker) => broker.state !== 'running').length;
  const live = useLive(fetchAlerts, [down], 10_000);
  return h(Loaded, { live }, (all) => {
    const alerts = all.filter(({ text }) => !cluster || mentions(text, cluster));
    return alerts.length === 0
      ? !live.problem &&
          h(
            HealthStatus,
            { tone: down > 0 ? 'warning' : 'good' },
            down > 0 && `${pluralize(down, 'broker')} ${down === 1 ? 'is' : 'are'} not running. `,
            isEmpty ? 'The server is ready.' : 'All topics are available.',
          )
      : alerts.map(({ text, tone }) => h(Notice, { key: text, tone }, text));
  });
}
