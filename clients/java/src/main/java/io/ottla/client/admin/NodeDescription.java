package io.ottla.client.admin;

import io.ottla.client.wire.Fields;

/**
 * A node of a deployment, as the node that was asked sees it. Immutable.
 *
 * @param id the node's number
 * @param url where clients reach the node; empty while it does not answer
 * @param state {@code up} or {@code unreachable}
 * @param leading whether the node leads the deployment
 * @param draining whether its brokers are leaving it
 * @param voter whether it has one of the three votes on clusters and nodes
 * @param brokers the number of brokers whose home it is
 * @param json the server's own document
 */
public record NodeDescription(
    int id,
    String url,
    String state,
    boolean leading,
    boolean draining,
    boolean voter,
    int brokers,
    String json) {
  static NodeDescription of(Fields fields) {
    return new NodeDescription(
        fields.integer("id"),
        fields.text("url"),
        fields.text("state"),
        fields.flag("leading"),
        fields.flag("draining"),
        fields.flag("voter"),
        fields.objects("brokers", Fields::json).size(),
        fields.json());
  }
}
