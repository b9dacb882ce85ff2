package io.ottla.client.admin;

import io.ottla.client.wire.Fields;

/**
 * An ongoing reassignment of a broker to another node. Immutable.
 *
 * @param cluster the cluster name
 * @param broker the broker id
 * @param from the id of the source node
 * @param to the id of the target node
 * @param percent the percentage of the data copied so far
 * @param json the JSON returned by the server
 */
public record BrokerReassignment(
    String cluster, int broker, int from, int to, int percent, String json) {
  static BrokerReassignment of(Fields fields) {
    return new BrokerReassignment(
        fields.text("cluster"),
        fields.integer("broker"),
        fields.integer("from"),
        fields.integer("to"),
        fields.integer("percent"),
        fields.json());
  }
}
