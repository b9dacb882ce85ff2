package io.ottla.cluster.backup;

/**
 * The progress of snapshot uploads. Immutable.
 *
 * @param remaining the number of uploads that are running or waiting
 * @param doneBytes the size of the files that the running uploads have stored or reused
 * @param totalBytes the size of all files of the running uploads
 */
public record SnapshotProgress(int remaining, long doneBytes, long totalBytes) {
  SnapshotProgress plus(SnapshotProgress other) {
    return new SnapshotProgress(
        remaining + other.remaining, doneBytes + other.doneBytes, totalBytes + other.totalBytes);
  }
}
