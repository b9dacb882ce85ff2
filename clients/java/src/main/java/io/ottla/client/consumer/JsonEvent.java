package io.ottla.client.consumer;

/**
 * An event with the JSON text that the server wrote. Immutable, as long as nobody changes the
 * arrays.
 *
 * @param record the event
 * @param json the event's JSON object. There are no spaces between its own tokens, and a value is
 *     written as it is stored
 */
@SuppressWarnings("ArrayRecordComponent") // never compared
public record JsonEvent(ConsumerRecord record, byte[] json) {}
