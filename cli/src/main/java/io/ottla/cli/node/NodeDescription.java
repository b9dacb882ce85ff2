package io.ottla.cli.node;

import io.ottla.client.wire.Fields;
import java.util.Collections;
import java.util.List;

/**
 * The status of a node, as reported by the node that served the request. Immutable.
 *
 * @param id the node id
 * @param url the node's URL for clients; empty while it is unreachable
 * @param state {@code up} or {@code unreachable}
 * @param controller whether the node is the controller
 * @param draining whether its brokers are being reassigned to other nodes
 * @param voter whether it is one of the three voters of the controller quorum, or is handing one
 *     over
 * @param voterInSync whether its voter is running and in sync
 * @param brokers the number of brokers assigned to it
 * @param brokersInSync how many of those brokers are running and in sync
 * @param json the JSON returned by the server
 */
record NodeDescription(
    int id,
    String url,
    String state,
    boolean controller,
    boolean draining,
    boolean voter,
    boolean voterInSync,
    int brokers,
    int brokersInSync,
    String json) {
  static NodeDescription of(Fields fields) {
    List<Boolean> inSync = fields.objects("brokers", broker -> broker.flag("in_sync"));
    return new NodeDescription(
        fields.integer("id"),
        fields.text("url"),
        fields.text("state"),
        fields.flag("controller"),
        fields.flag("draining"),
        fields.flag("voter"),
        fields.flag("voter_in_sync"),
        inSync.size(),
        Collections.frequency(inSync, true),
        fields.json());
  }
}
