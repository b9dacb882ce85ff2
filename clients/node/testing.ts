// A temporary server, events and jobs for an application's tests. See docs/applications/testing.md.
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import type { Socket } from 'node:net';
import { createInterface } from 'node:readline';
import { OttlaError } from './errors.js';
import { encodeBytes, type StreamEvent } from './events.js';
import type { Job } from './job.js';
import { toJson } from './json.js';
import { Ottla } from './ottla.js';
import type { TransactionEvent } from './transaction.js';

const READY_LINE = /^Ottla is ready at (\S+)(?:.*Kafka.*?([^\s,;()]+:\d+))?/;
// Includes the time that the launcher may need for a build or a start-up cache.
const START_TIMEOUT_MS = 600_000;
const STOP_TIMEOUT_MS = 30_000;
const MAX_LOG_LINES = 200;

/** A job that belongs to no queue. @experimental */
export interface TestJob<T = unknown> extends Job<T> {
  /** The events that the handler has passed to `acceptWith`. Undefined if it has not called that. */
  readonly acceptedWith: TransactionEvent[] | undefined;
}

/**
 * Creates an event for a unit test of a handler. By default, it is at offset 0 of partition 0 of the topic `test`, and has a new `uid`.
 *
 * @throws TypeError if JSON cannot represent the value
 * @experimental
 */
export function createEvent<T>(fields: Partial<StreamEvent<T>> = {}): StreamEvent<T> {
  const { value = null, rawValue = value === null ? undefined : toJson(value), ...others } = fields;
  const position = { topic: 'test', partition: 0, offset: 0, cursor: 'test' };
  const event = { uid: crypto.randomUUID(), ...position, timestamp: Date.now(), key: null, value, headers: {}, ...others };
  return Object.defineProperty(event, 'rawValue', { value: rawValue }) as StreamEvent<T>;
}

/**
 * Creates a job for a unit test of a handler, like {@link createEvent}. By default, it is the first attempt, and keeps its lease.
 *
 * @experimental
 */
export function createJob<T>(fields: Partial<Omit<Job<T>, 'acceptWith'>> = {}): TestJob<T> {
  const { delivery = 1, leaseLost = new AbortController().signal, ...eventFields } = fields;
  const job = Object.assign(createEvent<T>(eventFields), {
    delivery,
    leaseLost,
    acceptedWith: undefined as TransactionEvent[] | undefined,
    async acceptWith(events: TransactionEvent[]) {
      if (job.acceptedWith) throw new Error('The job has already been accepted.');
      if (leaseLost.aborted) throw new OttlaError({ code: 'lease_lost', detail: 'The lease was lost.', may_be_appended: false });
      toJson(events.map(encodeBytes)); // rejects what a real job would
      job.acceptedWith = events;
    },
  });
  return job;
}

/**
 * An empty server in development mode, running as a child process on free ports. It stops and deletes its data when it is closed, or when
 * this process ends in any way. It does not keep this process alive.
 *
 * @experimental
 */
export interface TemporaryServer {
  /** The URL of the HTTP API. */
  readonly url: string;
  /** The address for Kafka clients; empty if the Kafka port is off. */
  readonly bootstrapServers: string;
  /** A client for this server. */
  readonly client: Ottla;
  /** The last 200 lines of the server's log. */
  readonly log: string;
  /**
   * Creates or updates the topics, queues and webhooks of a YAML file, like `ottla apply`.
   *
   * @throws OttlaError if the manifest is invalid
   */
  apply(manifest: string | URL): Promise<void>;
  /** Stops the server, and resolves when it has deleted its data. Kills it after 30 seconds. Idempotent. */
  close(): Promise<void>;
}

/** The context of a test in `node:test`, or the function `test` itself for the entire file. @experimental */
export interface TestScope {
  after(hook: (context: object) => unknown): void;
  afterEach(hook: (context: object) => unknown): void;
}

/**
 * Starts a server that is closed at the end of the scope. If a test of the scope fails, the server's log is printed to standard error.
 *
 * @param args additional options of `ottla serve`
 * @throws Error as {@link startServer} does
 * @experimental
 */
export async function useServer(scope: TestScope, ...args: string[]): Promise<TemporaryServer> {
  const server = await startServer(...args);
  const printLogOnFailure = (context: object) => {
    if ('error' in context && context.error) console.error(`Ottla server log:\n${server.log}`);
  };
  scope.afterEach(printLogOnFailure);
  scope.after((context) => {
    printLogOnFailure(context);
    return server.close();
  });
  return server;
}

/**
 * Starts a server, and resolves when it is ready. The program is `ottla` on the PATH, unless the environment variable OTTLA_COMMAND has
 * its path.
 *
 * @param args additional options of `ottla serve`
 * @throws Error if Ottla is not installed, or the server exits or is not ready within ten minutes; the message includes its log
 * @experimental
 */
export async function startServer(...args: string[]): Promise<TemporaryServer> {
  const child = launch(args);
  const exited = new Promise((resolve) => child.once('close', resolve));
  const logLines: string[] = [];
  const [, url, bootstrapServers = ''] = await awaitReadyLine(child, logLines);
  child.unref();
  for (const pipe of [child.stdin, child.stdout, child.stderr]) (pipe as Socket).unref();

  const client = new Ottla(url);
  return {
    url,
    bootstrapServers,
    client,
    get log() {
      return logLines.join('\n');
    },
    async apply(manifest) {
      await client.apply(await readFile(manifest, 'utf8'));
    },
    async close() {
      child.stdin.destroy();
      // An interval keeps this process alive until the child has exited.
      const timer = setInterval(() => child.kill('SIGKILL'), STOP_TIMEOUT_MS);
      await exited;
      clearInterval(timer);
    },
  };
}

function launch(args: string[]): ChildProcessWithoutNullStreams {
  // Settings in the environment are meant for another server. The defaults are passed as variables, so that arguments can override them.
  const inherited = Object.entries(process.env).filter(([name]) => !name.startsWith('OTTLA_') || name === 'OTTLA_JAVA_OPTS');
  return spawn(process.env.OTTLA_COMMAND || 'ottla', ['serve', '--temporary', ...args], {
    env: { ...Object.fromEntries(inherited), OTTLA_DEV: 'true', OTTLA_PORT: '0', OTTLA_KAFKA_PORT: '0' },
    // Lets the server clean up if the tests' process group is killed.
    detached: true,
  });
}

/** Resolves with the match of the ready line. Collects the output in `logLines` for as long as the child runs. */
function awaitReadyLine(child: ChildProcessWithoutNullStreams, logLines: string[]): Promise<RegExpExecArray> {
  const timer = setTimeout(() => child.kill(), START_TIMEOUT_MS);
  return new Promise<RegExpExecArray>((resolve, reject) => {
    child.once('error', (cause) => {
      reject(new Error(`Cannot run ${child.spawnfile}. Install Ottla, or set OTTLA_COMMAND to its path.`, { cause }));
    });
    child.once('close', () => reject(new Error(`Ottla did not start. Its log:\n${logLines.join('\n')}`)));
    for (const output of [child.stdout, child.stderr]) {
      createInterface(output).on('line', (line) => {
        logLines.push(line);
        if (logLines.length > MAX_LOG_LINES) logLines.shift();
        const ready = READY_LINE.exec(line);
        if (ready) resolve(ready);
      });
    }
  }).finally(() => clearTimeout(timer));
}
