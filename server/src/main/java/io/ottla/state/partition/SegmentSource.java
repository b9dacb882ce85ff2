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
 * The segments of a data group's replica, in this process or on another node. They are compared
 * with those of other replicas, and their batches replace damaged ones there. Thread-safe. An
 * {@link IOException} means that the replica cannot answer now.
 */
public interface SegmentSource {
  /**
   * Returns the whole, verified batch that begins at a place of a segment's file. Returns empty if
   * this replica has no such batch. It may have compacted or trimmed the segment, or its own bytes
   * may be damaged.
   */
  Optional<ByteBuffer> batchAt(UUID topicId, int partition, BatchPosition place) throws IOException;

  /** Returns the files of a partition, or empty if the replica does not have the partition. */
  Optional<Layout> layout(UUID topicId, int partition) throws IOException;

  /**
   * Returns a digest of a segment's file up to the size in {@code upTo}, and the damage in that
   * part. Returns empty if this replica has no such segment, or less of it.
   */
  Optional<SegmentDigest> digest(UUID topicId, int partition, SegmentSummary upTo)
      throws IOException;

  /**
   * The files of a partition on one replica. Immutable.
   *
   * @param directory the partition's directory, relative to the broker's directory
   * @param endOffset the next offset; the segments may already reach further
   * @param segments at least one, the active one last
   */
  record Layout(
      String directory, long startOffset, long endOffset, List<SegmentSummary> segments) {}
}
