package io.ottla.client.admin;

import io.ottla.client.Experimental;
import io.ottla.client.wire.Fields;

/**
 * The state of a broker. Immutable.
 *
 * @param id the broker id in its cluster
 * @param state the state, such as {@code running} or {@code stopped}
 * @param json the JSON returned by the server
 */
@Experimental
public record BrokerState(int id, String state, String json) {
  /** How to stop a broker. */
  public enum StopMode {
    /** Transfers leadership before stopping. */
    CLEAN,
    /** Stops abruptly, simulating a machine failure. */
    CRASH
  }

  static BrokerState of(Fields fields) {
    return new BrokerState(fields.integer("id"), fields.text("state"), fields.json());
  }
}
