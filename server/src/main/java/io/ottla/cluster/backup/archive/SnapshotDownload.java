package io.ottla.cluster.backup.archive;

import io.ottla.platform.concurrent.ParallelIo;
import io.ottla.platform.disk.Disk;
import io.ottla.replication.api.Checkpoint;
import io.ottla.replication.api.ReplicatedState.PinnedFile;
import io.ottla.state.datagroup.PartitionMetadata;
import java.io.ByteArrayInputStream;
import java.io.IOException;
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
      FileDownloader downloader,
      Snapshot snapshot,
      Checkpoint checkpoint,
      Disk disk,
      Path brokerDirectory,
      LongConsumer onBytes)
      throws IOException {
    Map<FileName, String> metadata = new HashMap<>();
    Map<FileName, ObjectRef> objects = new HashMap<>();
    for (Snapshot.StoredPartition partition : snapshot.partitions()) {
      Path directory = Path.of(partition.directory());
      metadata.put(new FileName(directory, PartitionMetadata.FILE_NAME), partition.metadata());
      for (Snapshot.StoredFile file : partition.files()) {
        objects.put(new FileName(directory, file.name()), file.object());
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
          var name = FileName.of(file.path());
          var target =
              new FileDownloader.Target(
                  disk,
                  brokerDirectory.resolve(file.path()),
                  file.lengthBytes(),
                  snapshot.checkpoint().key(),
                  onBytes);
          ObjectRef object = objects.get(name);
          if (object == null) {
            var _ =
                target.write(
                    new ByteArrayInputStream(
                        metadata.getOrDefault(name, "").getBytes(StandardCharsets.UTF_8)));
          } else {
            downloader.download(archive, object, target);
          }
        });
    for (Path directory : directories) {
      disk.forceDirectory(directory);
    }
  }
}
