// What all readers share: the size of a page, and the parsing of its events.
import { nextTurn } from './deadline.js';
import { parseEvents } from './event-json.js';
import { extractId, type StoredEvent } from './events.js';

/** A page whose events may not be parsed yet. Its cursor is known, so the next page can be fetched while they are. */
export type Unparsed<P> = P & { eventsText?: string };

/** The highest `max_events` of the API. The server's default of `max_bytes`, 1 MiB, then limits a page. */
export const MAX_EVENTS = 100_000;

/** How long a reader whose application never waits may keep heartbeats, commits, polls and signals from running. */
export const TIME_SLICE_MS = 2;

/** The size from which parsing takes longer than sending a request. */
const LARGE_CHARS = 64 << 10;

export function isLarge({ eventsText = '' }: { eventsText?: string }): boolean {
  return eventsText.length >= LARGE_CHARS;
}

/** Parses the events of a page. Call it once. */
export function parseEventsOf<E extends StoredEvent>(page: Unparsed<{ events: E[] }>): E[] {
  const events = page.eventsText === undefined ? page.events : parseEvents<E>(page.eventsText);
  events.forEach(extractId);
  return events;
}

/** Like `parseEventsOf`, but first lets the request for the next page leave, so that the server works meanwhile. */
export async function eventsOf<E extends StoredEvent>(page: Unparsed<{ events: E[] }>): Promise<E[]> {
  if (isLarge(page)) await nextTurn();
  return parseEventsOf(page);
}
