package io.ottla.disk;

/**
 * The size of a file system. Immutable.
 *
 * @param usableBytes the bytes that this process may still write
 * @param totalBytes the total size
 */
public record DiskSpace(long usableBytes, long totalBytes) {
  /** The space of a disk without a limit. */
  public static final DiskSpace UNBOUNDED = new DiskSpace(Long.MAX_VALUE, Long.MAX_VALUE);
}
