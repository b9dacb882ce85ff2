package io.ottla.state.partition;

import io.ottla.storage.segment.BatchPosition;
import io.ottla.storage.segment.SegmentDigest;
import io.ottla.storage.segment.SegmentSummary;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * Access to the segments of a local or remote replica, for comparing replicas and repairing corrupt
 * batches. Thread-safe.
 *
 * <p>An {@link IOException} means that the replica is currently unavailable.
 */
public interface SegmentSource {
  /**
   * Returns the verified batch at a position in a segment file. Returns empty if this replica has
   * no such batch, for example because the segment was compacted or deleted, or is also corrupt.
   */
  Optional<ByteBuffer> batchAt(UUID topicId, int partition, BatchPosition position)
      throws IOException;

  /**
   * Returns the segment layout of a partition, or empty if the replica does not have the partition.
   */
  Optional<Layout> layout(UUID topicId, int partition) throws IOException;

  /**
   * Returns the digest and the corrupt ranges of a segment file, up to the size in {@code upTo}.
   * Returns empty if this replica's segment is missing or shorter.
   */
  Optional<SegmentDigest> digest(UUID topicId, int partition, SegmentSummary upTo)
      throws IOException;

  /**
   * Returns the SHA-256 digest of the replica's state as of a {@code DataCommand.DigestState}.
   * Returns empty if the replica has not applied that command, or no longer retains its result.
   * Waits while the digest is being computed.
   */
  Optional<String> stateDigest(long checkId) throws IOException;

  /**
   * The segment layout of a partition on one replica. Immutable.
   *
   * @param directory the partition directory, relative to the broker directory
   * @param endOffset the log end offset; concurrent appends may have extended the segments past it
   * @param segments one or more segments, with the active segment last
   */
  record Layout(
      String directory, long startOffset, long endOffset, List<SegmentSummary> segments) {}
}
