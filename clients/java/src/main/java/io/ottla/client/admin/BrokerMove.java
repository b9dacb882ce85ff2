package io.ottla.client.admin;

import io.ottla.client.wire.Fields;

/**
 * A broker on its way to another node. Immutable.
 *
 * @param cluster the broker's cluster
 * @param broker the broker's number
 * @param from the node that has it
 * @param to the node that copies it
 * @param percent how far the copy is
 * @param json the server's own document
 */
public record BrokerMove(String cluster, int broker, int from, int to, int percent, String json) {
  static BrokerMove of(Fields fields) {
    return new BrokerMove(
        fields.text("cluster"),
        fields.integer("broker"),
        fields.integer("from"),
        fields.integer("to"),
        fields.integer("percent"),
        fields.json());
  }
}
