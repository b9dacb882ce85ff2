/** Display formatting for numbers, sizes and times. */

import { isInUtc } from './route.js';

const INTEGER_FORMAT = new Intl.NumberFormat('en');
const COMPACT_FORMAT = new Intl.NumberFormat('en', { notation: 'compact', maximumFractionDigits: 1 });
const UNITS = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB'];

/** Formats an integer with thousands separators, or a missing value as a dash. */
export function number(value) {
  return value === null || value === undefined ? '–' : INTEGER_FORMAT.format(value);
}

/** Returns a number with its noun: “1 event”, “2 events”. */
export function pluralize(count, noun) {
  return `${number(count)} ${noun}${count === 1 ? '' : 's'}`;
}

/** Formats milliseconds as an approximate age, such as “5 min”, or null as a dash. */
export function age(ms) {
  if (ms === null) {
    return '–';
  }
  const [unit, size] =
    ms >= 172_800_000 ? ['days', 86_400_000] : ms >= 7_200_000 ? ['h', 3_600_000] : ms >= 60_000 ? ['min', 60_000] : ['s', 1000];
  return `${number(Math.max(0, Math.round(ms / size)))} ${unit}`;
}

/** Returns the display name of a group member. */
export function memberName(member) {
  return member.client_id || `consumer ${member.member_id}`;
}

/** Formats a rate with at most two decimal places. */
export function rate(value) {
  return value === null || value === undefined ? '–' : value < 10 ? String(Math.round(value * 100) / 100) : COMPACT_FORMAT.format(value);
}

/** Returns a number of bytes in the largest unit that fits. */
export function bytes(value) {
  if (value === null || value === undefined) {
    return '–';
  }
  let unit = 0;
  let scaled = value;
  while (scaled >= 1024 && unit < UNITS.length - 1) {
    scaled /= 1024;
    unit++;
  }
  return `${unit === 0 || scaled >= 100 ? Math.round(scaled) : scaled.toFixed(1)} ${UNITS[unit]}`;
}

/** Converts a time in epoch milliseconds or ISO 8601 to epoch milliseconds. */
function epochMs(at) {
  return typeof at === 'string' ? Date.parse(at) : at;
}

/** Formats epoch milliseconds or ISO 8601 as a date and time without a zone suffix, in local time or, if the URL selects it, in UTC. */
export function time(at) {
  const ms = epochMs(at);
  const date = new Date(ms);
  if (Number.isNaN(date.getTime())) {
    return String(ms);
  }
  const local = new Date(ms - date.getTimezoneOffset() * 60_000);
  return (isInUtc() || Number.isNaN(local.getTime()) ? date : local).toISOString().slice(0, -1).replace('T', ' ');
}

/** Like `time`, but without the milliseconds. */
export function timeToSecond(at) {
  return time(at).replace(/\.\d+$/, '');
}

/** Returns the milliseconds since a time in epoch milliseconds or ISO 8601: negative for a future time, and null for a missing one. */
export function msSince(at) {
  return at === null || at === undefined ? null : Date.now() - epochMs(at);
}

/** Returns the bytes of a Base64 text. */
export function fromBase64(base64) {
  return Uint8Array.from(atob(base64), (character) => character.charCodeAt(0));
}

/**
 * Decodes Base64-encoded bytes as text.
 *
 * @param {string} base64
 * @param {boolean=} isPrefix whether the input is truncated, and may end within a character
 * @return {?string} null if the bytes are not UTF-8 text
 */
export function decodeText(base64, isPrefix = false) {
  try {
    const text = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(fromBase64(base64), { stream: isPrefix });
    return /[\x00-\x08\x0e-\x1f]/.test(text) ? null : text;
  } catch {
    return null;
  }
}

/** Formats a retention time in milliseconds; -1 means unlimited. */
export function retention(ms) {
  return ms === -1 ? 'unlimited' : duration(ms);
}

/** Formats a duration in the largest unit that fits. */
export function duration(ms) {
  const units = [
    ['day', 86_400_000],
    ['hour', 3_600_000],
    ['minute', 60_000],
    ['second', 1_000],
  ];
  for (const [name, size] of units) {
    if (ms >= 2 * size || (ms >= size && ms % size === 0)) {
      const count = Math.round((ms / size) * 10) / 10;
      return `${count} ${name}${count === 1 ? '' : 's'}`;
    }
  }
  return `${ms} ms`;
}

/** Formats a fraction from 0 to 1 as a percentage, or a missing value as a dash. Only 0 and 1 are shown as 0% and 100%. */
export function percent(fraction) {
  if (fraction === null || fraction === undefined) {
    return '–';
  }
  const rounded = Math.round(fraction * 1000) / 10;
  if (rounded === 0 && fraction > 0) {
    return '<0.1%';
  }
  return rounded === 100 && fraction < 1 ? '>99.9%' : `${rounded}%`;
}

/** Returns the text with its first letter in upper case. */
export function capitalize(text) {
  return text.charAt(0).toUpperCase() + text.slice(1);
}

/** Returns the text, or its first `maxLength` characters and an ellipsis. */
export function truncate(text, maxLength) {
  return text.length > maxLength ? `${text.slice(0, maxLength)}…` : text;
}

/** Returns the label of a value among the options of a `Field`, or the value itself if there is none. */
export function labelOf(options, value) {
  return options.find((option) => option.value === value)?.label ?? value;
}
