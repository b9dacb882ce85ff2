package io.ottla.storage.segment;

import java.util.List;

/**
 * The digest of a prefix of a segment's {@code .log} file, as stored on disk. Immutable.
 *
 * @param sha256 the SHA-256 of the prefix, in hexadecimal. For an offloaded segment, {@code
 *     object:} and the recorded hash of its object
 * @param sizeBytes the length of the prefix
 * @param corruptRanges the corrupt ranges within the prefix, and in the segment's abort index
 */
public record SegmentDigest(String sha256, long sizeBytes, List<CorruptRange> corruptRanges) {
  private static final String REMOTE_PREFIX = "object:";

  public SegmentDigest {
    corruptRanges = List.copyOf(corruptRanges);
  }

  /** Returns the digest of an offloaded segment, without reading it. */
  public static SegmentDigest of(RemoteSegment object) {
    return new SegmentDigest(REMOTE_PREFIX + object.sha256(), 0, List.of());
  }

  /**
   * Returns whether this is the digest of an offloaded segment, which is not comparable with that
   * of a file.
   */
  public boolean describesObject() {
    return sha256.startsWith(REMOTE_PREFIX);
  }
}
