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
  const [unit, size] = ms >= 172_800_000 ? ['days', 86_400_000] : ms >= 7_200_000 ? ['h', 3_600_000] : ms >= 60_000 ? ['min', 60_000] : ['s', 1000];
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

/** Formats epoch milliseconds as a date and time without a zone suffix, in local time or, if the URL selects it, in UTC. */
export function time(ms) {
  const date = new Date(ms);
  if (Number.isNaN(date.getTime())) {
    return String(ms);
  }
  const local = new Date(ms - date.getTimezoneOffset() * 60_000);
  return (isInUtc() || Number.isNaN(local.getTime()) ? date : local).toISOString().slice(0, -1).replace('T', ' ');
}

/** Interprets a user-entered time without a zone in the display time zone. Other input is returned unchanged. */
export function withTimeZone(text) {
  const lacksZone = /^\s*\d{4}-\d\d-\d\d[ T]\d\d:\d\d(:\d\d([.,]\d+)?)?\s*$/.test(text);
  const date = new Date(`${text.trim().replace(' ', 'T').replace(',', '.')}${isInUtc() ? 'Z' : ''}`);
  return lacksZone && !Number.isNaN(date.getTime()) ? date.toISOString() : text;
}

/**
 * Decodes Base64-encoded bytes as text.
 *
 * @param {string} base64
 * @param {boolean=} isPrefix whether the input is truncated, and may end within a character
 * @return {?string} null if the bytes are not UTF-8 text
 */
export function textOf(base64, isPrefix = false) {
  const content = Uint8Array.from(atob(base64), (character) => character.charCodeAt(0));
  try {
    const text = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(content, { stream: isPrefix });
    return /[\x00-\x08\x0e-\x1f]/.test(text) ? null : text;
  } catch {
    return null;
  }
}

/** Formats a duration in the largest unit that fits; -1 means unlimited. */
export function duration(ms) {
  if (ms === -1) {
    return 'unlimited';
  }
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
