package io.ottla.platform.disk;

/**
 * The size of a file system. Immutable.
 *
 * @param usableBytes the bytes that this process may still write
 * @param totalBytes the total size
 * @param usedBytes the bytes that files take. What is neither used nor usable is reserved for
 *     others
 */
public record DiskSpace(long usableBytes, long totalBytes, long usedBytes) {
  /** The space of a disk without a limit. */
  public static final DiskSpace UNBOUNDED = new DiskSpace(Long.MAX_VALUE, Long.MAX_VALUE);

  /** Creates the space of a file system that reserves nothing. */
  public DiskSpace(long usableBytes, long totalBytes) {
    this(usableBytes, totalBytes, totalBytes - usableBytes);
  }

  /**
   * Returns the size without what is reserved for others. The percentage of {@code df} is a part of
   * this.
   */
  public long capacityBytes() {
    return usedBytes + usableBytes;
  }
}
