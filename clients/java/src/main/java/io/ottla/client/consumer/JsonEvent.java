package io.ottla.client.consumer;

/**
 * An event together with its raw JSON from the response. Immutable, provided that the arrays are
 * not modified.
 *
 * @param record the parsed event
 * @param json the event's JSON object. It has no whitespace between tokens, except within the
 *     value, which appears exactly as stored
 */
@SuppressWarnings("ArrayRecordComponent") // never compared
public record JsonEvent(ConsumerRecord record, byte[] json) {}
