package io.ottla.cluster.directory.identity;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.ToLongFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The result of reading the redundant copies of a small checksummed file. Immutable.
 *
 * <p>Each copy is intact, damaged or missing. An unreadable copy is treated as damaged rather than
 * missing, because its content is unknown.
 */
final class RedundantFile<T extends Record> {
  private static final Logger LOG = LoggerFactory.getLogger(RedundantFile.class);

  private final ChecksummedJson<T> json;
  private final Map<Path, T> intactCopies = new LinkedHashMap<>();
  private final Map<Path, String> problems = new LinkedHashMap<>();
  private final List<IOException> readFailures = new ArrayList<>();

  private RedundantFile(ChecksummedJson<T> json) {
    this.json = json;
  }

  /**
   * Reads the copies without modifying them.
   *
   * @throws UnsupportedFormatException if a copy has a format that this build does not support
   */
  static <T extends Record> RedundantFile<T> read(ChecksummedJson<T> json, List<Path> paths)
      throws UnsupportedFormatException {
    RedundantFile<T> copies = new RedundantFile<>(json);
    for (Path path : paths) {
      try {
        json.read(path).ifPresent(value -> copies.intactCopies.put(path, value));
      } catch (UnsupportedFormatException e) {
        throw e;
      } catch (ChecksummedJson.CorruptJsonException e) {
        copies.problems.put(path, "file is corrupt: " + e.getMessage());
      } catch (IOException e) {
        copies.problems.put(path, "file is unreadable: " + e);
        copies.readFailures.add(e);
      }
    }
    return copies;
  }

  /** Returns the contents of the intact copies, in the order in which they were read. */
  Map<Path, T> intactCopies() {
    return Collections.unmodifiableMap(intactCopies);
  }

  /** Returns the intact copy with the highest revision, preferring the first on a tie. */
  Optional<T> newest(ToLongFunction<T> revision) {
    return intactCopies.values().stream().max(Comparator.comparingLong(revision));
  }

  /** Returns a message for each damaged copy. */
  List<String> describeDamage() {
    return problems.entrySet().stream()
        .map(entry -> entry.getKey() + ": " + entry.getValue())
        .toList();
  }

  /** Returns whether no copy is intact and at least one is damaged. */
  boolean isLost() {
    return intactCopies.isEmpty() && !problems.isEmpty();
  }

  /**
   * Throws if no copy is intact and at least one was unreadable, in which case a retry may succeed.
   */
  void requireReadable() throws IOException {
    if (intactCopies.isEmpty() && !readFailures.isEmpty()) {
      throw readFailures.getLast();
    }
  }

  /**
   * Rewrites each copy that differs from the value, skipping those that cannot be written.
   *
   * @param mayBeMissing whether missing copies are expected and should not be logged
   * @throws IOException if no copy holds the value afterwards
   */
  void repair(List<Path> paths, T value, boolean mayBeMissing) throws IOException {
    int failedWrites = 0;
    for (Path path : paths) {
      if (value.equals(intactCopies.get(path))) {
        continue;
      }
      if (!mayBeMissing || problems.containsKey(path) || intactCopies.containsKey(path)) {
        String reason =
            problems.getOrDefault(
                path, intactCopies.containsKey(path) ? "file is stale" : "file is missing");
        LOG.warn("restoring identity file from a copy: path={} reason={}", path, reason);
      }
      try {
        json.writeWithDirectory(path, value);
      } catch (IOException e) {
        if (++failedWrites == paths.size()) {
          throw e;
        }
        LOG.warn("failed to write a copy of an identity file, relying on the other copies", e);
      }
    }
  }
}
