package io.ottla.cluster.maintenance.index;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ottla.state.partition.LogOffsets;
import io.ottla.state.partition.PartitionReader;
import io.ottla.storage.index.IndexFile.LogVersion;
import java.io.IOException;
import java.util.UUID;

/**
 * The log from which an index is derived. Immutable.
 *
 * @param logId see {@link LogVersion#logId}
 */
record IndexedLog(IndexId id, PartitionReader reader, UUID logId) {
  /** Takes a text that changes whenever a recovery lets the cluster reuse offsets. */
  static IndexedLog of(IndexId id, PartitionReader reader, String history) {
    byte[] name = (history + "/" + id.directoryName()).getBytes(UTF_8);
    return new IndexedLog(id, reader, UUID.nameUUIDFromBytes(name));
  }

  UUID topicId() {
    return id.partition().topicId();
  }

  int partition() {
    return id.partition().partition();
  }

  LogOffsets offsets() throws IOException {
    return reader
        .offsets(topicId(), partition())
        .orElseThrow(() -> new IOException("the replica does not have the partition"));
  }

  /** Returns the current version, which must be taken before the records are read. */
  LogVersion version(long nowMs) throws IOException {
    long endOffset = offsets().lastStableOffset();
    return new LogVersion(
        logId,
        endOffset,
        epochBefore(endOffset),
        reader.erasureCount(topicId(), partition()),
        nowMs);
  }

  /** Returns whether each record below the version's end offset was also in that version. */
  boolean descendsFrom(LogVersion version) {
    return version.logId().equals(logId)
        && version.leaderEpoch() >= 0
        && version.leaderEpoch() == epochBefore(version.endOffset());
  }

  private int epochBefore(long offset) {
    return reader.epochBefore(topicId(), partition(), offset);
  }
}
