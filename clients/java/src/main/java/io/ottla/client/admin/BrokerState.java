package io.ottla.client.admin;

import io.ottla.client.wire.Fields;

/**
 * The state of a broker. Immutable.
 *
 * @param id the broker's number in its cluster
 * @param state {@code running}, {@code stopped} and the like
 * @param json the server's own document
 */
public record BrokerState(int id, String state, String json) {
  /** The ways to stop a broker. */
  public enum StopMode {
    /** The broker hands its leadership over first. */
    CLEAN,
    /** The broker stops as if its machine were lost. */
    CRASH
  }

  static BrokerState of(Fields fields) {
    return new BrokerState(fields.integer("id"), fields.text("state"), fields.json());
  }
}
