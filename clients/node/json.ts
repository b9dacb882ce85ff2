/** The objects whose content `JSON.stringify` drops. */
const OPAQUE_TYPES = new Set(['Map', 'Set', 'Promise', 'Blob', 'Error'].map((name) => `[object ${name}]`));

/**
 * Encodes a value as JSON.
 *
 * @throws TypeError for a part that would silently become something else, as `NaN` becomes `null`
 */
export function toJson(value: unknown): string {
  return JSON.stringify(value, function (this: Record<string, unknown>, name, encoded) {
    // A `Date` or `Buffer` has already been converted by its `toJSON`.
    checkEncodable(name, this[name], encoded);
    return encoded;
  });
}

/** Throws a `TypeError` if JSON cannot represent the value of a field. `encoded` is the result of its `toJSON`. */
export function checkEncodable(name: string, value: unknown, encoded = value): void {
  const problem = problemOf(value) ?? (encoded === value ? undefined : problemOf(encoded));
  if (problem) throw new TypeError(`The field "${name}" is ${problem}, which JSON cannot represent.`);
}

/** Returns whether a value is a `Buffer`, another view of bytes, or an `ArrayBuffer`. */
export function isBinary(value: unknown): value is ArrayBufferView | ArrayBuffer {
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
