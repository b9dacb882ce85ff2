package io.ottla.replication;

import io.ottla.platform.disk.SystemDisk;
import io.ottla.replication.api.ReplicaFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Random;

/** Corrupts or deletes the files of a stopped broker's replica of group 1, its only group. */
final class ReplicaDamage {
  private final Path brokerDirectory;
  private final ReplicaFiles files;

  ReplicaDamage(TestCluster cluster, int brokerId) {
    this.brokerDirectory = cluster.brokerDirectory(brokerId);
    this.files = new ReplicaFiles(brokerDirectory, cluster.network.spec(1));
  }

  Path journalDirectory() {
    return files.journal();
  }

  Path ackWatermarkFile() {
    return brokerDirectory.resolve("acked");
  }

  Path voteFile() {
    return files.journal().resolve("raft-meta");
  }

  List<Path> journalFiles() throws IOException {
    try (var paths = Files.list(journalDirectory())) {
      return paths
          .filter(path -> path.getFileName().toString().startsWith("log_"))
          .sorted(Comparator.comparingLong(ReplicaDamage::firstIndex))
          .toList();
    }
  }

  private static long firstIndex(Path path) {
    return Long.parseLong(path.getFileName().toString().replaceFirst("\\D+", "").split("-", 2)[0]);
  }

  void deleteJournalFiles() throws IOException {
    for (Path path : journalFiles()) {
      Files.delete(path);
    }
  }

  void deleteCheckpoints() throws IOException {
    new SystemDisk().deleteTree(files.checkpoints());
  }

  void deleteJournalDirectory() throws IOException {
    new SystemDisk().deleteTree(journalDirectory());
  }

  /** Overwrites the last written bytes of the journal with zeros, to simulate lost writes. */
  void zeroTail(int lengthBytes) throws IOException {
    int remainingBytes = lengthBytes;
    for (Path path : journalFiles().reversed()) {
      byte[] content = Files.readAllBytes(path);
      int end = content.length;
      while (end > 0 && content[end - 1] == 0) {
        end--;
      }
      int from = Math.max(8, end - remainingBytes);
      Arrays.fill(content, Math.min(from, end), end, (byte) 0);
      Files.write(path, content);
      remainingBytes -= Math.max(0, end - from);
      if (remainingBytes <= 0) {
        return;
      }
    }
  }

  /**
   * Applies a random fault to a file: flips a bit, truncates it, zeroes its tail or deletes it.
   *
   * @return a description of the fault, for failure messages
   */
  static String damageRandomly(Path path, Random random) throws IOException {
    byte[] bytes = Files.exists(path) ? Files.readAllBytes(path) : new byte[0];
    int kind = random.nextInt(4);
    if (kind == 3 || bytes.length == 0) {
      Files.deleteIfExists(path);
      return "deleted " + path.getFileName();
    }
    int position = random.nextInt(bytes.length);
    switch (kind) {
      case 0 -> bytes[position] ^= (byte) (1 << random.nextInt(8));
      case 1 -> bytes = Arrays.copyOf(bytes, position);
      default -> Arrays.fill(bytes, position, bytes.length, (byte) 0);
    }
    Files.write(path, bytes);
    return "fault kind " + kind + " at position " + position + " of " + path.getFileName();
  }

  /** Replaces {@code to} with a recursive copy of {@code from}. */
  static void copyDirectory(Path from, Path to) throws IOException {
    new SystemDisk().deleteTree(to);
    try (var paths = Files.walk(from)) {
      paths.forEach(path -> {
        try {
          Path target = to.resolve(from.relativize(path).toString());
          Files.copy(path, target, StandardCopyOption.COPY_ATTRIBUTES);
        } catch (IOException e) {
          throw new UncheckedIOException(e);
        }
      });
    }
  }
}
