/** Searches events with `GET /search`, or reads them by key or from an offset. */

import { getEvents, send } from './api.js';
import { parseEvents } from './json.js';

/** The maximum size of an export, which is buffered in memory. */
const MAX_CHARACTERS = 200_000_000;

/**
 * Fetches the next page of search results.
 *
 * @param {{cluster: string, topic: string, filters: !Object<string, string>, cursor: (?string|undefined), limit: number}} search
 *   the filter `key_base64` excludes all others
 * @param {!AbortSignal=} signal
 * @return {!Promise<!EventsResponse>} each event's `value` is raw JSON text
 */
export async function searchPage(search, signal) {
  if (search.filters.key_base64) {
    return pageOfKey(search, signal);
  }
  return search.filters.offset ? pageFrom(search, signal) : parseEvents(await page(search, signal));
}

/** Reads the next page of a key's events, newest first. Unlike a search, this also finds binary keys and those with a schema. */
async function pageOfKey({ cluster, topic, filters: { key_base64 }, cursor, limit }, signal) {
  const found = await getEvents('/events', { cluster, topic, key_base64, order: 'newest', cursor, max_events: limit }, signal);
  const isAtEnd = found.events.length === 0 && !found.scan_limit_reached && !found.skipped;
  return { ...found, next_cursor: isAtEnd ? null : found.cursor, scanned_events: found.events.length, remaining_events: null };
}

/** Reads the next page of one partition, ignoring all other filters except the filter expression. */
async function pageFrom({ cluster, topic, filters: { partition, offset, filter, raw }, cursor, limit }, signal) {
  const from = Number(cursor ?? offset);
  const query = { cluster, topic, partition, offset: from, filter, raw, max_events: limit };
  const found = await getEvents('/events', query, signal);
  const remaining = Math.max(0, found.last_stable_offset - found.next_offset);
  return {
    ...found,
    next_cursor: remaining > 0 ? String(found.next_offset) : null,
    scanned_events: found.next_offset - from,
    remaining_events: remaining,
  };
}

async function page({ cluster, topic, filters, cursor, limit }, signal = undefined) {
  const response = await send('GET', '/search', {
    query: { cluster, topic, ...filters, loose: filters.text && true, offset: '', cursor, limit: Math.min(limit, 1000) },
    signal,
  });
  return response.text();
}

/**
 * Exports all matching events as NDJSON, newest first.
 *
 * @param {{cluster: string, topic: string, filters: !Object<string, string>}} search
 * @param {function(number): void} onProgress called with the number of events so far
 * @return {!Promise<{blob: !Blob, count: number, filterErrors: number, isTruncated: boolean}>} `isTruncated` is true if the size limit was
 *     reached
 */
export async function exportEvents({ cluster, topic, filters }, onProgress) {
  const lines = [];
  let characters = 0;
  let cursor;
  let count = 0;
  let filterErrors = 0;
  do {
    const found = await searchPage({ cluster, topic, filters, cursor, limit: 1000 });
    for (const event of found.events) {
      const { value: text, ...rest } = event;
      const value = text?.replace(/[\r\n]+/g, ' '); // safe, because line breaks inside JSON strings are escaped
      const start = JSON.stringify(rest);
      const line = value === undefined ? `${start}\n` : `${start.slice(0, -1)},"value":${value}}\n`;
      lines.push(line);
      characters += line.length;
    }
    count += found.events.length;
    filterErrors += found.filter_errors ?? 0;
    cursor = found.next_cursor;
    onProgress(count);
  } while (cursor && characters < MAX_CHARACTERS);
  return { blob: new Blob(lines, { type: 'application/x-ndjson' }), count, filterErrors, isTruncated: Boolean(cursor) };
}
