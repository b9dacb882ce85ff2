import { Commits } from './commits.js';
import { Deadline } from './deadline.js';
import { OttlaError } from './errors.js';
import type { StoredEvent } from './events.js';
import { type Handler, runHandler } from './handler.js';
import { type ConsumeOptions, type GroupPage, Member } from './member.js';
import { Shutdown } from './shutdown.js';
import { addTraceContext, traceContextOf, withTraceContext } from './trace.js';
import { commitTransaction, type TransactionEvent } from './transaction.js';
import { backoffMs, signalOf, sleep, type Transport } from './transport.js';

/** Application code that returns the results of one event. It may be called again for the same event. @stable */
export type Transformer<T> = (event: StoredEvent<T>) => TransactionEvent[] | Promise<TransactionEvent[]>;

type MemberLoop<R> = (member: Member, shutdown: Shutdown) => Promise<R>;

/** The errors of a transaction after which a new member can continue at the committed offsets. */
const REJOIN_CODES = ['stale_cursor', 'not_assigned', 'consumer_not_found'];

/** See `Ottla.consume`. */
export async function consume<T>(transport: Transport, topic: string, options: ConsumeOptions, handle: Handler<StoredEvent<T>>) {
  await asMember(transport, topic, options, async (member, shutdown) => {
    const commits = new Commits(transport, member, shutdown);
    try {
      let cursor: string | undefined;
      for (let page; (page = await member.poll<T>(cursor)); ) {
        const pageCursor = page.cursor;
        const handleAndRecord = async (event: StoredEvent<T>) => {
          await runHandler(handle, event).catch((error) => {
            member.recordFailure(event, error, pageCursor);
            throw error;
          });
          commits.addEvent(event, pageCursor);
        };
        if (await handlePage(member, page, shutdown, handleAndRecord)) {
          if (pageCursor !== cursor) await commits.commitPage(pageCursor);
          cursor = pageCursor;
        } else {
          // Without a cursor, the next poll starts at the committed offsets, so it returns the rest of the page again.
          await shutdown.unlessStopped(commits.flush());
          cursor = undefined;
        }
      }
    } finally {
      shutdown.stop();
      await commits.close();
    }
  });
}

/** See `Ottla.transform`. */
export async function transform<T>(transport: Transport, topic: string, options: ConsumeOptions, convert: Transformer<T>) {
  if (!options.group) throw new TypeError('A group is required.');
  for (let rejoins = 0; ; rejoins++) {
    const error = await asMember(transport, topic, options, (member, shutdown) => transformPages(transport, member, shutdown, convert));
    if (!error) return;
    transport.warn(`The results of a page were not committed, and it will be transformed again: ${error.message}`);
    await sleep(backoffMs(rejoins), { deadline: new Deadline(), signal: options.signal });
  }
}

/** Transforms until it is stopped, or returns the error that requires a new member. No page is committed after a failed one. */
async function transformPages<T>(transport: Transport, member: Member, shutdown: Shutdown, convert: Transformer<T>) {
  let cursor: string | undefined;
  let maxEvents: number | undefined;
  for (let page; (page = await member.poll<T>(cursor, maxEvents)); ) {
    const results: TransactionEvent[][] = [];
    const { events, cursor: pageCursor } = page;
    const isComplete = await handlePage(member, page, shutdown, async (event) => {
      try {
        results.push(await resultsOf(convert, event));
      } catch (error) {
        // The results of earlier events are discarded, so those events must stay uncommitted.
        const isFirstOfPartition = events.find(({ partition }) => partition === event.partition) === event;
        member.recordFailure(event, error, isFirstOfPartition ? pageCursor : undefined);
        throw error;
      }
    });
    // Only a whole page can be committed. A page of one event ensures progress if pages are interrupted again and again.
    maxEvents = isComplete ? undefined : 1;
    if (!isComplete || page.cursor === cursor) continue;
    cursor = page.cursor;
    try {
      await commitTransaction(transport, { consumer_id: member.id, cursor, events: results.flat() }, { deadline: shutdown.deadline });
    } catch (error) {
      if (!(error instanceof OttlaError && (error.retriable || REJOIN_CODES.includes(error.code)))) throw error;
      // An empty page is committed only to move past skipped events, and the server rejects it if there were none.
      if (page.events.length > 0) return error;
    }
  }
  return undefined;
}

async function resultsOf<T>(convert: Transformer<T>, event: StoredEvent<T>): Promise<TransactionEvent[]> {
  const trace = traceContextOf(event);
  const results = await withTraceContext(trace, () => convert(event));
  if (!Array.isArray(results)) throw new TypeError('The function must return an array of events, which may be empty.');
  return results.map((result) => addTraceContext(result, trace));
}

/**
 * Joins the group, calls `run`, and leaves. Repeats that if the server no longer knows the member. Resolves to undefined if the consumer is
 * stopped before it has joined.
 */
async function asMember<R>(transport: Transport, topic: string, options: ConsumeOptions, run: MemberLoop<R>): Promise<R | undefined> {
  for (let rejoins = 0; ; rejoins++) {
    const shutdown = new Shutdown(signalOf(options));
    let member;
    try {
      member = await Member.join(transport, topic, options, shutdown);
      const result = member && (await run(member, shutdown));
      if (!member?.isUnknown) return result;
    } finally {
      shutdown.stop();
      await member?.leave();
    }
    transport.warn(`The server does not know consumer ${member.id}. It joins again, and events may be handled again.`);
    await sleep(backoffMs(rejoins), { deadline: new Deadline(), signal: options.signal });
  }
}

/** Handles the events of a page for as long as the member may. Resolves to whether it has handled all. */
async function handlePage<T>(member: Member, page: GroupPage<T>, shutdown: Shutdown, handle: (event: StoredEvent<T>) => Promise<unknown>) {
  for (const event of page.events) {
    // Handlers that never wait would otherwise keep heartbeats, commits and signals from running.
    await new Promise((resolve) => setImmediate(resolve));
    if (shutdown.isStopped || !member.mayHandle(event)) return false;
    await shutdown.duringHandler(() => handle(event));
  }
  return true;
}
