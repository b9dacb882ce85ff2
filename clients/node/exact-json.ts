// Parses JSON without rounding integers. A reviver could do that, but makes `JSON.parse` ten times slower.

/** Every integer with fewer digits is safe. */
const MIN_DIGITS = 16;

/**
 * Parses JSON. An integer beyond ±(2^53 - 1) becomes a `bigint`, unless it is written with a fraction or an exponent.
 *
 * @throws SyntaxError if the text is not JSON
 */
export function fromJson(text: string): ReturnType<JSON['parse']> {
  const integers = findUnsafeIntegers(text);
  if (integers.length === 0) return JSON.parse(text);
  // The integers pass through `JSON.parse` as strings, with a prefix that no other string has.
  const prefix = crypto.randomUUID();
  const parts = [];
  let copiedTo = 0;
  for (const [start, end] of integers) {
    parts.push(text.slice(copiedTo, start), `"${prefix}${text.slice(start, end)}"`);
    copiedTo = end;
  }
  return restoreIntegers(JSON.parse(parts.join('') + text.slice(copiedTo)), prefix);
}

/** Returns the start and the exclusive end of each, in order. */
function findUnsafeIntegers(text: string): [number, number][] {
  const integers: [number, number][] = [];
  const isInString = stringTracker(text);
  // Steps of this size cannot miss a long enough run of digits.
  for (let end = 0; end < text.length; end += MIN_DIGITS) {
    if (!isDigit(text, end)) continue;
    let start = end;
    while (isDigit(text, start - 1)) start--;
    while (isDigit(text, end)) end++;
    if (end - start < MIN_DIGITS) continue;
    if (text[start - 1] === '-') start--;
    if (isPartOfNumber(text[start - 1]) || isPartOfNumber(text[end]) || isInString(start)) continue;
    if (!Number.isSafeInteger(Number(text.slice(start, end)))) integers.push([start, end]);
  }
  return integers;
}

function isDigit(text: string, position: number): boolean {
  const code = text.charCodeAt(position);
  return code >= 0x30 && code <= 0x39;
}

function isPartOfNumber(char: string | undefined): boolean {
  return char === '.' || char === 'e' || char === 'E' || char === '+';
}

/** Returns a function that tells whether a position is within a string. Its arguments must increase. */
function stringTracker(text: string): (position: number) => boolean {
  let nextString = text.indexOf('"');
  let lastStringEnd = -1;
  return (position) => {
    while (nextString >= 0 && nextString < position) {
      lastStringEnd = closingQuote(text, nextString);
      nextString = text.indexOf('"', lastStringEnd + 1);
    }
    return position < lastStringEnd;
  };
}

/** Returns the position of the quote that ends a string, or the text's length if there is none. */
export function closingQuote(text: string, openingQuote: number): number {
  for (let at = text.indexOf('"', openingQuote + 1); at >= 0; at = text.indexOf('"', at + 1)) {
    let backslashes = 0;
    while (text[at - 1 - backslashes] === '\\') backslashes++;
    if (backslashes % 2 === 0) return at;
  }
  return text.length;
}

/** Changes objects in place. */
function restoreIntegers(value: unknown, prefix: string): unknown {
  if (typeof value === 'string') return value.startsWith(prefix) ? BigInt(value.slice(prefix.length)) : value;
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) return value.map((element) => restoreIntegers(element, prefix));
  const members = value as Record<string, unknown>;
  for (const name in members) {
    const member = members[name];
    const restored = restoreIntegers(member, prefix);
    if (restored !== member) members[name] = restored;
  }
  return value;
}
