package io.ottla.torture.history;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.zip.CRC32C;

/**
 * Compares the replicas of each partition on disk. The server must be stopped, and retention must
 * not have deleted any events. Immutable.
 *
 * <p>Every broker of a partition's cell must have the partition directory, with byte-identical
 * segment files. Internal topics are an exception: they are compacted, and the server writes to
 * them until shutdown as sessions expire. Their replicas may have different sets of older segments,
 * and the last segment may be shorter.
 *
 * @param clusterDirectory the parent of {@code broker-1}, {@code broker-2} and so on
 * @param brokers the number of brokers in the cluster
 * @param topics the partition count of each topic that is neither internal nor compacted
 */
public record ReplicaFiles(Path clusterDirectory, int brokers, Map<String, Integer> topics) {
  /** Returns a line for each difference and for each missing directory; empty if there is none. */
  public List<String> differences() throws IOException {
    List<String> differences = new ArrayList<>();
    for (String partition : partitions()) {
      List<Path> directories = new ArrayList<>();
      int first = firstBrokerOfCell(partition);
      for (int broker = first; broker <= Math.min(brokers, first + 2); broker++) {
        Path brokerTopics = topicsDirectory(broker);
        Optional<Path> directory = findDirectory(brokerTopics, partition);
        directory.ifPresentOrElse(
            directories::add, () -> differences.add(brokerTopics + " has no " + partition));
      }
      for (int i = 1; i < directories.size(); i++) {
        compare(partition, directories.getFirst(), directories.get(i), differences);
      }
    }
    return differences;
  }

  /** Returns the expected partitions, plus the internal topic partitions found on any broker. */
  private SortedSet<String> partitions() throws IOException {
    SortedSet<String> partitions = new TreeSet<>();
    topics.forEach((topic, count) ->
        IntStream.range(0, count).forEach(number -> partitions.add(topic + "-" + number)));
    for (int broker = 1; broker <= brokers; broker++) {
      for (Path directory : children(topicsDirectory(broker), "__[A-Za-z0-9_-]+-\\d+")) {
        partitions.add(directory.getFileName().toString());
      }
    }
    return partitions;
  }

  /** Returns the lowest id of the three brokers that should host a partition. */
  private int firstBrokerOfCell(String partition) throws IOException {
    for (int broker = 1; broker <= brokers; broker++) {
      if (findDirectory(topicsDirectory(broker), partition).isPresent()) {
        return (broker - 1) / 3 * 3 + 1;
      }
    }
    return 1;
  }

  private Path topicsDirectory(int broker) {
    return clusterDirectory.resolve("broker-" + broker).resolve("topics");
  }

  /**
   * Finds the directory of a partition. Its name has a suffix if the plain name was taken when it
   * was created. Prefers a directory with valid metadata, because an invalid one may remain next to
   * it until the next startup quarantines it.
   */
  private static Optional<Path> findDirectory(Path topics, String partition) throws IOException {
    List<Path> candidates = new ArrayList<>();
    for (Path candidate : children(topics, Pattern.quote(partition) + "(\\..+)?")) {
      if (!candidate.toString().endsWith(".deleted")) {
        candidates.add(hasValidMetadata(candidate) ? 0 : candidates.size(), candidate);
      }
    }
    return candidates.stream().findFirst();
  }

  private static boolean hasValidMetadata(Path directory) throws IOException {
    Path metadata = directory.resolve("partition.metadata");
    if (!Files.exists(metadata)) {
      return false;
    }
    String text = Files.readString(metadata, StandardCharsets.ISO_8859_1);
    int checksumStart = text.lastIndexOf("crc32c: ");
    CRC32C checksum = new CRC32C();
    checksum.update(
        text.substring(0, Math.max(0, checksumStart)).getBytes(StandardCharsets.ISO_8859_1));
    return checksumStart > 0
        && text.substring(checksumStart).equals("crc32c: %08x\n".formatted(checksum.getValue()));
  }

  private static void compare(String partition, Path first, Path second, List<String> differences)
      throws IOException {
    List<String> names = segmentNames(first);
    List<String> otherNames = segmentNames(second);
    boolean internal = partition.startsWith("__");
    boolean namesMatch =
        internal
            ? !names.isEmpty()
                && !otherNames.isEmpty()
                && names.getLast().equals(otherNames.getLast())
            : names.equals(otherNames);
    if (!namesMatch) {
      differences.add("%s has %s, %s has %s".formatted(first, names, second, otherNames));
    }
    names.retainAll(otherNames);
    for (String name : names) {
      long mismatch = Files.mismatch(first.resolve(name), second.resolve(name));
      boolean mayEndEarlier = internal && name.equals(names.getLast());
      if (mismatch >= 0
          && !(mayEndEarlier && mismatch == minSize(first.resolve(name), second.resolve(name)))) {
        differences.add(
            "%s and %s differ at byte %d (%d and %d bytes)"
                .formatted(
                    first.resolve(name),
                    second.resolve(name),
                    mismatch,
                    Files.size(first.resolve(name)),
                    Files.size(second.resolve(name))));
      }
    }
  }

  private static long minSize(Path first, Path second) throws IOException {
    return Math.min(Files.size(first), Files.size(second));
  }

  private static List<String> segmentNames(Path directory) throws IOException {
    List<String> names = new ArrayList<>();
    for (Path file : children(directory, "\\d{20}(\\.\\d+)?\\.log")) {
      names.add(file.getFileName().toString());
    }
    return names;
  }

  private static List<Path> children(Path directory, String namePattern) throws IOException {
    if (!Files.isDirectory(directory)) {
      return List.of();
    }
    try (var files = Files.list(directory)) {
      return files
          .filter(file -> file.getFileName().toString().matches(namePattern))
          .sorted()
          .toList();
    }
  }
}
