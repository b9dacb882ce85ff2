/** Reads the times that a user enters. A time without a zone is in the zone in which the console shows times. */

import { h, useLayoutEffect, useRef } from './preact.js';
import { isInUtc } from './route.js';
import { Field } from './ui.js';

const TIME = /^(\d{4}-\d\d-\d\d)(?:[ T](\d\d?):(\d\d)(?::(\d\d)(?:[.,](\d{1,3})\d*)?)? ?(Z|UTC|[+-]\d\d:?\d\d)?)?$/i;

/** Fewer digits are more likely a date, or seconds. */
const EPOCH_MILLISECONDS = /^\d{12,13}$/;

/** Returns the name of the zone in which times are shown and entered, such as `Asia/Tokyo`. */
export function zoneName() {
  return isInUtc() ? 'UTC' : new Intl.DateTimeFormat().resolvedOptions()['timeZone'];
}

/** Converts an entered time to ISO 8601 in UTC, and leaves an empty text empty. Throws an error if there is no such time. */
export function parseTime(entered) {
  const text = entered.trim();
  if (text === '' || EPOCH_MILLISECONDS.test(text)) {
    return text && new Date(Number(text)).toISOString();
  }
  const match = TIME.exec(text);
  if (!match) {
    throw new Error('Write a date such as 2026-01-31, or a time such as 2026-01-31 12:00.');
  }
  const [, day, hour = '0', minute = '00', second = '00', fraction = '', zone = isInUtc() ? 'Z' : ''] = match;
  const clock = `${day}T${hour.padStart(2, '0')}:${minute}:${second}.${fraction.padEnd(3, '0')}`;
  const date = new Date(clock + zone.replace(/^(z|utc)$/i, 'Z'));
  // A date rolls over from February 30, or from an hour that summer time skips.
  const readBack = new Date(zone ? `${clock}Z` : date.getTime() - date.getTimezoneOffset() * 60_000);
  if (Number.isNaN(date.getTime()) || readBack.toISOString() !== `${clock}Z`) {
    throw new Error(`${text} does not exist${zone ? '' : ` in ${zoneName()}`}.`);
  }
  return date.toISOString();
}

function errorOf(text, isFuture) {
  try {
    return Date.parse(parseTime(text)) < Date.now() && isFuture ? 'This time has passed.' : '';
  } catch (error) {
    return error.message;
  }
}

/**
 * A `Field` for a time, which names its zone. Its form cannot be submitted unless `parseTime` accepts the text and, with `isFuture`, the
 * time has not passed.
 */
export function TimeField({ hint = '', isFuture = false, ...field }) {
  const input = useRef(null);
  useLayoutEffect(() => input.current.setCustomValidity(errorOf(field.value, isFuture)));
  return h(Field, { inputRef: input, placeholder: '2026-01-31 12:00', hint: `In ${zoneName()}. ${hint}`, ...field });
}

/** The conversions and the input of a command's field for a time. */
export const AS_TIME = { parse: parseTime, component: TimeField };
