// `JSON.parse` rounds long decimals, and exposes the source text only of primitive values. This module finds that of any value.

/** Gives each event of a response the property `rawValue`. The response is scanned only if one of them is read. */
export function addRawValues(events: object[], responseText: string): void {
  let eventTexts: string[] | undefined;
  events.forEach((event, index) => {
    Object.defineProperty(event, 'rawValue', {
      get() {
        eventTexts ??= split(member(responseText, 'events')!);
        const text = member(eventTexts[index], 'value');
        return text === 'null' ? undefined : text;
      },
    });
  });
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
    } else if (',:]}'.includes(char)) {
      if (depth === 1) {
        parts.push(text.slice(start, at).trim());
        start = at + 1;
      }
      if (char === '}' || char === ']') depth--;
    }
  }
  return parts;
}

function closingQuote(text: string, openingQuote: number): number {
  let at = openingQuote + 1;
  while (text[at] !== '"') at += text[at] === '\\' ? 2 : 1;
  return at;
}
