package io.ottla.replication.remote;

import io.ottla.platform.codec.BinaryCodec;
import io.ottla.platform.codec.RecordCodecs;
import io.ottla.replication.api.ReplicaStatus;
import java.util.Map;

/**
 * The status that a broker reports to other nodes. Immutable.
 *
 * @param declinesLeadership whether the broker is shutting down, or its node cannot serve clients
 * @param lowOnSpace whether the broker's disk is below its reserve
 * @param brokenLinkCount the number of running nodes that the broker's node cannot call, or that
 *     cannot call it
 * @param replicas the status of each replica, by group number
 */
record BrokerReport(
    boolean declinesLeadership,
    boolean lowOnSpace,
    int brokenLinkCount,
    Map<Integer, ReplicaStatus> replicas) {
  /** The report assumed for an unreachable broker. */
  static final BrokerReport NONE = new BrokerReport(false, false, 0, Map.of());

  static final BinaryCodec<BrokerReport> CODEC = RecordCodecs.of(BrokerReport.class);

  BrokerReport {
    replicas = Map.copyOf(replicas);
  }
}
