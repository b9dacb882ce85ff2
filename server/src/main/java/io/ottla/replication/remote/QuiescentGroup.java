package io.ottla.replication.remote;

import io.ottla.platform.codec.BinaryCodec;
import io.ottla.platform.codec.RecordCodecs;
import java.util.List;
import java.util.UUID;
import org.apache.ratis.server.protocol.TermIndex;

/**
 * A group whose heartbeat is replaced by that of its leader's node. Immutable.
 *
 * <h2>Format of a broker's part of the node heartbeat</h2>
 *
 * <pre>{@code
 * request:  the list of quiescent groups
 * response: per quiescent group: acknowledged u8; then the BrokerReport
 * }</pre>
 *
 * @param lastIndex the index of the leader's last entry, which is from its own term
 */
record QuiescentGroup(UUID id, long term, long lastIndex) {
  static final BinaryCodec<List<QuiescentGroup>> LIST_CODEC =
      RecordCodecs.listOf(QuiescentGroup.class);

  QuiescentGroup(UUID id, TermIndex lastEntry) {
    this(id, lastEntry.getTerm(), lastEntry.getIndex());
  }

  TermIndex lastEntry() {
    return TermIndex.valueOf(term, lastIndex);
  }
}
