/** The objects whose content `JSON.stringify` drops. */
const OPAQUE_TYPES = new Set(['Map', 'Set', 'Promise', 'Blob', 'Error'].map((name) => `[object ${name}]`));

/** Ends the search of a circular value, which `JSON.stringify` then rejects. */
const MAX_PLAIN_DEPTH = 32;

/** `JSON.rawJSON`, which TypeScript's `es2025` library does not declare. */
const SOURCE_JSON = JSON as unknown as { rawJSON(text: string): object };

/**
 * Encodes a value as JSON, and a `bigint` as a number with all its digits.
 *
 * @throws TypeError for a part that would silently become something else, as `NaN` becomes `null`
 */
export function toJson(value: unknown): string {
  // A replacer makes encoding several times slower.
  if (isPlain(value, MAX_PLAIN_DEPTH)) return JSON.stringify(value);
  return JSON.stringify(value, function (this: Record<string, unknown>, name, encoded) {
    // A `Date` or `Buffer` has already been converted by its `toJSON`.
    checkEncodable(name, this[name], encoded);
    return typeof encoded === 'bigint' ? SOURCE_JSON.rawJSON(String(encoded)) : encoded;
  });
}

/** Returns whether a value has only arrays, plain objects, valid dates, and primitives that `JSON.stringify` represents by itself. */
function isPlain(value: unknown, maxDepth: number): boolean {
  if (typeof value === 'number') return Number.isFinite(value);
  if (typeof value !== 'object') return typeof value === 'string' || typeof value === 'boolean' || value === undefined;
  if (value === null) return true;
  const { toJSON } = value as { toJSON?: unknown };
  if (toJSON === Date.prototype.toJSON) return problemOf(value) === undefined;
  if (toJSON !== undefined || maxDepth === 0) return false;
  if (Array.isArray(value)) return value.every((element) => isPlain(element, maxDepth - 1));
  if (Object.getPrototypeOf(value) !== Object.prototype) return false;
  for (const name in value) {
    if (!isPlain((value as Record<string, unknown>)[name], maxDepth - 1)) return false;
  }
  return true;
}

/** Throws a `TypeError` if JSON cannot represent the value of a field. `encoded` is the result of its `toJSON`. */
export function checkEncodable(name: string, value: unknown, encoded = value): void {
  const problem = problemOf(value) ?? (encoded === value ? undefined : problemOf(encoded));
  if (problem) throw new TypeError(`The field "${name}" is ${problem}, which JSON cannot represent.`);
}

/** Returns whether a value is a `Buffer`, another view of bytes, or an `ArrayBuffer`. */
export function isBinary(value: unknown): value is ArrayBufferView | ArrayBuffer {
  if (typeof value !== 'object' || value?.constructor === Object) return false;
  return ArrayBuffer.isView(value) || typeOf(value) === '[object ArrayBuffer]';
}

export function toBase64(bytes: ArrayBufferView | ArrayBuffer): string {
  const buffer = ArrayBuffer.isView(bytes) ? Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength) : Buffer.from(bytes);
  return buffer.toString('base64');
}

function problemOf(value: unknown): string | undefined {
  if (typeof value === 'number') return Number.isFinite(value) ? undefined : String(value);
  if (typeof value === 'function' || typeof value === 'symbol') return `a ${typeof value}`;
  if (typeof value !== 'object' || value === null) return undefined;
  const type = typeOf(value);
  if (type === '[object Object]' || type === '[object Array]') return undefined;
  if (type === '[object Date]') return Number.isNaN((value as Date).getTime()) ? 'an invalid date' : undefined;
  if (isBinary(value)) return 'binary data';
  return OPAQUE_TYPES.has(type) && !('toJSON' in value) ? `of type ${type.slice('[object '.length, -1)}` : undefined;
}

/** Unlike `instanceof`, this also works for the objects of another realm, as in Jest. */
function typeOf(value: unknown): string {
  return Object.prototype.toString.call(value);
}
