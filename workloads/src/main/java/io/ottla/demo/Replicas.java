package io.ottla.demo;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.IntFunction;

/**
 * Locates and compares the segment files of replicas. Requires access to the server's data
 * directories.
 */
final class Replicas {
  private final IntFunction<Path> dataDirectory;

  /**
   * Creates a view of the replicas on disk.
   *
   * @param dataDirectory maps a broker id to its data directory
   */
  Replicas(IntFunction<Path> dataDirectory) {
    this.dataDirectory = dataDirectory;
  }

  Path directory(TopicState.Replica replica) {
    return dataDirectory.apply(replica.broker()).resolve(replica.directory());
  }

  /**
   * Describes the first difference between the replicas of a partition; empty if they are
   * identical.
   */
  Optional<String> findDifference(TopicState.Partition partition) throws IOException {
    Path first = directory(partition.replicas().getFirst());
    List<String> names = logFiles(first);
    for (TopicState.Replica replica : partition.replicas()) {
      Path other = directory(replica);
      if (!logFiles(other).equals(names)) {
        return Optional.of(other + " has files " + logFiles(other) + ", expected " + names);
      }
      for (String name : names) {
        long position = Files.mismatch(first.resolve(name), other.resolve(name));
        if (position >= 0) {
          return Optional.of(
              other.resolve(name) + " differs from " + first + " at byte " + position);
        }
      }
    }
    return Optional.empty();
  }

  private static List<String> logFiles(Path directory) throws IOException {
    try (var files = Files.list(directory)) {
      return files
          .map(file -> file.getFileName().toString())
          .filter(name -> name.endsWith(".log"))
          .sorted()
          .toList();
    }
  }
}
