package io.ottla.cli.node;

import io.ottla.client.wire.Fields;
import org.jspecify.annotations.Nullable;

/**
 * An ongoing reassignment of a broker, or of a voter of the controller quorum, to another node.
 * Immutable.
 *
 * @param cluster the cluster name, or null for a voter
 * @param broker the broker id, or null for a voter
 * @param from the id of the source node
 * @param to the id of the target node
 * @param percent the percentage of the data copied so far; always 0 for a voter
 * @param json the JSON returned by the server
 */
record BrokerReassignment(
    @Nullable String cluster,
    @Nullable Integer broker,
    int from,
    int to,
    int percent,
    String json) {
  static BrokerReassignment of(Fields fields) {

    return new BrokerReassignment(
        fields.optionalText("cluster"),
        fields.optionalInteger("broker"),
        fields.integer("from"),
        fields.integer("to"),
        fields.integer("percent"),
        fields.json());
  }
}
