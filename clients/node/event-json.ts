// The events of a response. `JSON.parse` rounds long numbers, and exposes the source text only of primitive values, so this module finds
// the text of an event where it is needed.
import { closingQuote, fromJson } from './exact-json.js';

const EVENTS_START = '"events":[';
const EVENTS_END = '],"cursor":"';

/** The key of an event's function that returns its text. A private field could not be read through a `Proxy` of the event. */
const TEXT = Symbol('text');

/** All events share it. With a getter of its own, each event would become a slow dictionary. */
const RAW_VALUE = {
  get(this: { [TEXT](): string }) {
    const text = member(this[TEXT](), 'value');
    return text === 'null' ? undefined : text;
  },
};

/**
 * Parses a page without its events, and returns their text in `eventsText`. Returns undefined for any other text, and if the page's
 * `cursor` does not follow its `events`.
 */
export function parseEnvelope(text: string): { events: []; eventsText: string } | undefined {
  const [start, end] = [text.indexOf(EVENTS_START) + EVENTS_START.length, text.lastIndexOf(EVENTS_END)];
  if (start < EVENTS_START.length || end < start) return undefined;
  try {
    // If the end was found within an event, the brackets do not match.
    return { ...fromJson(text.slice(0, start) + text.slice(end)), eventsText: text.slice(start - 1, end + 1) };
  } catch {
    return undefined;
  }
}

/** Parses an array of events like `fromJson`, and gives each the property `rawValue`. */
export function parseEvents<E extends object>(arrayText: string): E[] {
  const textAt = elementsOf(() => arrayText);
  const events: E[] = fromJson(arrayText);
  return events.map((event, index) => addRawValue(event, textAt, index));
}

/** Gives each event of a parsed response the property `rawValue`. */
export function addRawValues(events: object[], responseText: string): void {
  const textAt = elementsOf(() => member(responseText, 'events')!);
  events.forEach((event, index) => addRawValue(event, textAt, index));
}

function addRawValue<E>(event: E, textAt: (index: number) => string, index: number): E {
  Object.defineProperty(event, TEXT, { value: () => textAt(index) });
  return Object.defineProperty(event, 'rawValue', RAW_VALUE);
}

/** Returns a function that finds the text of an array's element. The array is scanned once, at the first call. */
function elementsOf(arrayText: () => string): (index: number) => string {
  let texts: string[] | undefined;
  return (index) => (texts ??= split(arrayText()))[index];
}

function member(objectText: string, name: string): string | undefined {
  const parts = split(objectText);
  const index = parts.findIndex((part, at) => at % 2 === 0 && part === `"${name}"`);
  return index < 0 ? undefined : parts[index + 1];
}

/** Splits a valid JSON array into its elements, or an object into alternating names and values. */
function split(text: string): string[] {
  const parts = [];
  let depth = 0;
  let start = 0;
  for (let at = 0; at < text.length; at++) {
    const char = text[at];
    if (char === '"') {
      at = closingQuote(text, at);
    } else if (char === '{' || char === '[') {
      if (depth === 0) start = at + 1;
      depth++;
    } else if (char === ',' || char === ':' || char === '}' || char === ']') {
      if (depth === 1) {
        parts.push(text.slice(start, at).trim());
        start = at + 1;
      }
      if (char === '}' || char === ']') depth--;
    }
  }
  return parts;
}
