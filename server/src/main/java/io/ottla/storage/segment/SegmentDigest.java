package io.ottla.storage.segment;

import java.util.List;

/**
 * A digest of the first bytes of a segment's {@code .log} file, as they are on disk. Immutable.
 *
 * @param sha256 in hexadecimal digits
 * @param sizeBytes the number of bytes read
 * @param damage the damage in these bytes
 */
public record SegmentDigest(String sha256, long sizeBytes, List<DamagedRange> damage) {
  public SegmentDigest {
    damage = List.copyOf(damage);
  }
}
