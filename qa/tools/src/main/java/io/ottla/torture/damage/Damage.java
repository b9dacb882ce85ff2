package io.ottla.torture.damage;

import io.ottla.driver.DirectoryTrees;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Optional;
import java.util.SplittableRandom;

/** A kind of damage to a file or directory. */
enum Damage {
  FLIP_HEAD,
  FLIP_MIDDLE,
  FLIP_TAIL,
  TRUNCATE,
  TRUNCATE_ALL,
  ZERO_RANGE,
  ZERO_TAIL,
  DELETE,
  STALE_COPY;

  private static final int EDGE_BYTES = 64;

  /** Returns whether this kind of damage can be applied to an entire directory. */
  boolean appliesToDirectories() {
    return this == DELETE || this == STALE_COPY;
  }

  /**
   * Damages a file or directory.
   *
   * @param staleCopy an earlier version of the same file or directory, which need not exist
   * @return a description that includes the affected position, or empty if nothing changed
   */
  Optional<String> apply(Path path, Path staleCopy, SplittableRandom random) throws IOException {
    return switch (this) {
      case FLIP_HEAD -> flipBit(path, 0, EDGE_BYTES, random);
      case FLIP_MIDDLE -> flipBit(path, Files.size(path) / 4, Files.size(path) * 3 / 4, random);
      case FLIP_TAIL -> flipBit(path, usedBytes(path) - EDGE_BYTES, usedBytes(path), random);
      case TRUNCATE -> truncate(path, random);
      case TRUNCATE_ALL -> Files.size(path) == 0 ? Optional.empty() : truncateTo(path, 0);
      case ZERO_RANGE -> zeroRange(path, random);
      case ZERO_TAIL -> {
        long used = usedBytes(path);
        yield used == 0
            ? Optional.empty()
            : zero(path, Math.max(0, used - randomLength(used, random)), used);
      }
      case DELETE -> {
        DirectoryTrees.delete(path);
        yield Optional.of("deleted");
      }
      case STALE_COPY -> restoreStaleCopy(path, staleCopy);
    };
  }

  private static Optional<String> flipBit(Path path, long from, long to, SplittableRandom random)
      throws IOException {
    long size = Files.size(path);
    long start = Math.max(0, Math.min(from, size - 1));
    long end = Math.max(start + 1, Math.min(to, size));
    if (size == 0) {
      return Optional.empty();
    }
    long position = random.nextLong(start, end);
    int bit = random.nextInt(8);
    try (RandomAccessFile file = new RandomAccessFile(path.toFile(), "rw")) {
      file.seek(position);
      int value = file.read();
      file.seek(position);
      file.write(value ^ (1 << bit));
    }
    return Optional.of("flipped bit " + bit + " of byte " + position + " of " + size);
  }

  private static Optional<String> truncate(Path path, SplittableRandom random) throws IOException {
    long used = usedBytes(path);
    return used < 2 ? Optional.empty() : truncateTo(path, used - randomLength(used - 1, random));
  }

  private static Optional<String> truncateTo(Path path, long size) throws IOException {
    long oldSize = Files.size(path);
    try (RandomAccessFile file = new RandomAccessFile(path.toFile(), "rw")) {
      file.setLength(size);
    }
    return Optional.of("truncated from " + oldSize + " to " + size);
  }

  private static Optional<String> zeroRange(Path path, SplittableRandom random) throws IOException {
    long used = usedBytes(path);
    if (used == 0) {
      return Optional.empty();
    }
    long length = randomLength(used, random);
    long from = random.nextLong(used - length + 1);
    return zero(path, from, from + length);
  }

  private static Optional<String> zero(Path path, long from, long to) throws IOException {
    byte[] original = new byte[(int) (to - from)];
    try (RandomAccessFile file = new RandomAccessFile(path.toFile(), "rw")) {
      file.seek(from);
      file.readFully(original);
      file.seek(from);
      file.write(new byte[original.length]);
    }
    for (byte b : original) {
      if (b != 0) {
        return Optional.of("zeroed from " + from + " to " + to);
      }
    }
    return Optional.empty();
  }

  /** Returns a random length that is usually short and sometimes {@code max}. */
  private static long randomLength(long max, SplittableRandom random) {
    long length = random.nextInt(4) == 0 ? max : 1 + random.nextInt(3_000);
    return Math.max(1, Math.min(length, max));
  }

  /** Returns the position after the last non-zero byte. Preallocated files end in zeros. */
  private static long usedBytes(Path path) throws IOException {
    byte[] bytes = Files.readAllBytes(path);
    int used = bytes.length;
    while (used > 0 && bytes[used - 1] == 0) {
      used--;
    }
    return used;
  }

  private static Optional<String> restoreStaleCopy(Path path, Path staleCopy) throws IOException {
    if (!Files.exists(staleCopy)) {
      return Optional.empty();
    }
    if (Files.isDirectory(staleCopy)) {
      DirectoryTrees.delete(path);
      DirectoryTrees.copy(staleCopy, path);
      return Optional.of("restored a stale copy of the directory");
    }
    if (Files.mismatch(staleCopy, path) < 0) {
      return Optional.empty();
    }
    Files.copy(staleCopy, path, StandardCopyOption.REPLACE_EXISTING);
    return Optional.of("restored a stale copy of the file");
  }
}
