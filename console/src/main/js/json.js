/**
 * Lossless JSON handling. `JSON.parse` loses precision above 2^53 and drops duplicate keys, so event values are kept as the raw text that
 * the server sent.
 */

const TOKEN = /"(?:[^"\\]|\\.)*"|[{}[\],:]|[^\s{}[\],:"]+/gy;
const SPACE = /\s*/y;

/** The nesting depth of an event's fields in a response: the response, its `events`, and the event. */
const EVENT_DEPTH = 3;

/** Yields the tokens of a valid JSON text with their positions. */
function* tokens(text) {
  let at = 0;
  while (true) {
    SPACE.lastIndex = at;
    SPACE.exec(text);
    TOKEN.lastIndex = SPACE.lastIndex;
    const match = TOKEN.exec(text);
    if (!match) {
      return;
    }
    yield { text: match[0], start: match.index, end: TOKEN.lastIndex };
    at = TOKEN.lastIndex;
  }
}

/**
 * Parses a response with events, keeping each `value` as raw JSON text. So is a `key` that is not a string, with `is_key_json`.
 *
 * @param {string} text
 * @param {number=} depth the nesting depth of an event's fields: 1 if they are those of the response itself
 * @return {?}
 */
export function parseEvents(text, depth = EVENT_DEPTH) {
  let result = '';
  let copied = 0;
  let level = 0;
  let name = '';
  let valueStart = -1;
  let previous = '';
  let suffix = '';
  for (const token of tokens(text)) {
    const opens = token.text === '{' || token.text === '[';
    const closes = token.text === '}' || token.text === ']';
    const isJsonKey = name === '"key"' && token.text !== 'null' && !token.text.startsWith('"');
    if (valueStart < 0 && level === depth && previous === ':' && (name === '"value"' || isJsonKey)) {
      valueStart = token.start;
      result += text.slice(copied, valueStart);
      suffix = isJsonKey ? ',"is_key_json":true' : '';
    }
    level += opens ? 1 : closes ? -1 : 0;
    if (valueStart >= 0 && level === depth && !(closes && token.start === valueStart)) {
      result += JSON.stringify(text.slice(valueStart, token.end)) + suffix;
      copied = token.end;
      valueStart = -1;
      name = '';
    } else if (token.text !== ':') {
      name = token.text;
    }
    previous = token.text;
  }
  return JSON.parse(result + text.slice(copied));
}

/**
 * A value of a JSON text. Its kind is `object`, `array`, `string` or `other`. The first two have `items`, the others their `text`.
 *
 * @typedef {{kind: string, text: string, items: !Array<{name: string, value: !Object}>}}
 */
let JsonNode;

/**
 * Parses valid JSON into a tree that preserves number literals and duplicate keys.
 *
 * @return {!JsonNode}
 */
export function parseTree(text) {
  const all = tokens(text);
  const next = () => all.next().value.text;
  const parse = (token) => {
    if (token !== '{' && token !== '[') {
      return { kind: token[0] === '"' ? 'string' : 'other', text: token, items: [] };
    }
    const isObject = token === '{';
    const items = [];
    let first = next();
    while (first !== '}' && first !== ']') {
      if (first === ',') {
        first = next();
      }
      if (isObject) {
        next(); // the colon
        items.push({ name: JSON.parse(first), value: parse(next()) });
      } else {
        items.push({ name: String(items.length), value: parse(first) });
      }
      first = next();
    }
    return { kind: isObject ? 'object' : 'array', text: '', items };
  };
  return parse(next());
}

/** Pretty-prints JSON without changing its tokens. */
export function prettyPrint(text) {
  const out = [];
  let level = 0;
  let previous = '';
  const line = () => '\n' + '  '.repeat(level);
  for (const { text: token } of tokens(text)) {
    const closes = token === '}' || token === ']';
    if (closes) {
      level--;
    }
    if (previous === '{' || previous === '[' ? !closes : closes || previous === ',') {
      out.push(line());
    }
    out.push(token === ':' ? ': ' : token);
    if (token === '{' || token === '[') {
      level++;
    }
    previous = token;
  }
  return out.join('');
}

/** Returns the JSON syntax error in the text, or null if it is valid. */
export function jsonErrorOf(text) {
  try {
    JSON.parse(text);
    return null;
  } catch (e) {
    return e.message;
  }
}
