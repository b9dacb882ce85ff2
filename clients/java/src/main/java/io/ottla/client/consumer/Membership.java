package io.ottla.client.consumer;

import io.ottla.client.Experimental;
import io.ottla.client.TopicPartition;
import io.ottla.client.wire.Fields;
import io.ottla.client.wire.Response;
import java.util.HashSet;
import java.util.Set;

/**
 * The partitions of a group member, according to one poll or heartbeat. Immutable.
 *
 * @param assignment the partitions that the member keeps
 * @param revoking the partitions that it should commit, and releases with a later poll
 */
@Experimental
public record Membership(Set<TopicPartition> assignment, Set<TopicPartition> revoking) {
  static Membership of(Fields fields) {
    return new Membership(
        Set.copyOf(fields.objects("assignment", Fields::partition)),
        Set.copyOf(fields.objects("revoking", Fields::partition)));
  }

  static Membership ofHeartbeat(Response response) {
    return of(Fields.of(response).require("assignment"));
  }

  /** {@return the partitions for which the member may commit offsets} */
  public Set<TopicPartition> owned() {
    Set<TopicPartition> owned = new HashSet<>(assignment);
    owned.addAll(revoking);
    return Set.copyOf(owned);
  }
}
