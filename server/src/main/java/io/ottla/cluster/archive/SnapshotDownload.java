package io.ottla.cluster.archive;

import io.ottla.platform.concurrent.ParallelIo;
import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.DiskFile;
import io.ottla.replication.api.Checkpoint;
import io.ottla.replication.api.ReplicatedState.PinnedFile;
import io.ottla.state.datagroup.PartitionMetadata;
import io.ottla.storage.bucket.Content;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.LongConsumer;

/** Writes the files of a snapshot into a broker directory. Thread-safe. */
public final class SnapshotDownload {
  private static final int PARALLEL_DOWNLOADS = 8;
  private static final int BUFFER_BYTES = 256 * 1024;

  private SnapshotDownload() {}

  /**
   * The path of a file, in two parts, so that all files of a directory share one copy of its name.
   * With a full path per file, a forged snapshot with a long directory name and many files could
   * exhaust the heap.
   */
  private record FileName(Path directory, String name) {
    static FileName of(Path path) {
      return new FileName(path.resolveSibling(""), String.valueOf(path.getFileName()));
    }
  }

  /**
   * Creates and fsyncs every file that the checkpoint references. None of them may exist.
   *
   * @param onBytes called with the size of each piece written, from several threads
   * @throws DamagedArchiveException if an object is missing or corrupt
   */
  public static void writeFiles(
      ClusterArchive archive,
      Snapshot snapshot,
      Checkpoint checkpoint,
      Disk disk,
      Path brokerDirectory,
      LongConsumer onBytes)
      throws IOException {
    Map<FileName, Content.Source> sources = new HashMap<>();
    for (Snapshot.StoredPartition partition : snapshot.partitions()) {
      Path directory = Path.of(partition.directory());
      byte[] metadata = partition.metadata().getBytes(StandardCharsets.UTF_8);
      sources.put(
          new FileName(directory, PartitionMetadata.FILE_NAME), Content.of(metadata).source());
      for (Snapshot.StoredFile file : partition.files()) {
        sources.put(new FileName(directory, file.name()), () -> archive.open(file.object()));
      }
    }
    Set<Path> directories = new HashSet<>();
    for (PinnedFile file : checkpoint.files()) {
      if (file.path().isAbsolute() || file.path().normalize().startsWith("..")) {
        throw new DamagedArchiveException(
            snapshot.checkpoint().key(), "has the invalid path " + file.path());
      }
      Path directory = brokerDirectory.resolve(file.path()).getParent();
      if (directories.add(directory)) {
        disk.createDirectories(directory);
      }
    }
    ParallelIo.forEach(
        checkpoint.files(),
        PARALLEL_DOWNLOADS,
        file -> {
          try (InputStream in =
                  sources
                      .getOrDefault(FileName.of(file.path()), InputStream::nullInputStream)
                      .open();
              DiskFile out =
                  disk.open(brokerDirectory.resolve(file.path()), Disk.OpenMode.CREATE)) {
            if (copy(in, out, file.lengthBytes(), onBytes) < file.lengthBytes()) {
              throw new DamagedArchiveException(
                  snapshot.checkpoint().key(), "references the incomplete file " + file.path());
            }
            out.force();
          }
        });
    for (Path directory : directories) {
      disk.forceDirectory(directory);
    }
  }

  /**
   * Reads the whole stream, so that its hash is checked, and returns the number of bytes written.
   */
  private static long copy(InputStream in, DiskFile out, long limitBytes, LongConsumer onBytes)
      throws IOException {
    byte[] buffer = new byte[Math.clamp(limitBytes, 1024, BUFFER_BYTES)];
    long positionBytes = 0;
    for (int count = in.read(buffer); count >= 0; count = in.read(buffer)) {
      int wanted = (int) Math.min(count, limitBytes - positionBytes);
      if (wanted > 0) {
        out.write(ByteBuffer.wrap(buffer, 0, wanted), positionBytes);
        positionBytes += wanted;
        onBytes.accept(wanted);
      }
    }
    return positionBytes;
  }
}
