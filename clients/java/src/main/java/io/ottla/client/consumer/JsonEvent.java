package io.ottla.client.consumer;

import io.ottla.client.Experimental;
import io.ottla.client.OttlaException;
import java.util.List;

/**
 * An event together with its raw JSON from the response. Immutable, provided that the arrays are
 * not modified.
 *
 * @param record the parsed event
 * @param json the event's JSON object. It has no whitespace between tokens, except within the
 *     value, which appears exactly as stored
 */
@SuppressWarnings("ArrayRecordComponent") // never compared
@Experimental
public record JsonEvent(ConsumerRecord record, byte[] json) {
  /**
   * {@return the events of a response of the HTTP API, in order}
   *
   * @param response a JSON object with the field {@code events}, in UTF-8
   * @throws OttlaException if the response is malformed
   */
  public static List<JsonEvent> parseAll(byte[] response) {
    return PageParser.read(response).events();
  }
}
