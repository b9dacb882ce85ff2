package io.ottla.client.admin;

import io.ottla.client.Experimental;
import io.ottla.client.wire.Fields;

/**
 * The result of {@link Jobs#clearKey}. Immutable.
 *
 * @param dead the number of new dead letters, without the unscanned events that will follow
 * @param complete false if the call must be repeated later
 * @param json the JSON document that the server returned
 */
@Experimental
public record ClearedKey(long dead, boolean complete, String json) {
  static ClearedKey of(Fields fields) {
    return new ClearedKey(fields.number("dead"), fields.flag("complete"), fields.json());
  }
}
