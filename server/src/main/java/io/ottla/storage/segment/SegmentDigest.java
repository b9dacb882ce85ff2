package io.ottla.storage.segment;

import java.util.List;

/**
 * The digest of a prefix of a segment's {@code .log} file, as stored on disk. Immutable.
 *
 * @param sha256 the SHA-256 of the prefix, in hexadecimal
 * @param sizeBytes the length of the prefix
 * @param corruptRanges the corrupt ranges within the prefix, and in the segment's abort index
 */
public record SegmentDigest(String sha256, long sizeBytes, List<CorruptRange> corruptRanges) {
  public SegmentDigest {
    corruptRanges = List.copyOf(corruptRanges);
  }
}
