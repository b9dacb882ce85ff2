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
 * The copies of one small sealed file, as they were read. Immutable.
 *
 * <p>A copy is whole, damaged or missing. One that cannot be read counts as damaged and never as
 * missing, since nobody knows what it holds.
 */
final class RedundantFile<T extends Record> {
  private static final Logger LOG = LoggerFactory.getLogger(RedundantFile.class);

  private final ChecksummedJson<T> json;
  private final Map<Path, T> whole = new LinkedHashMap<>();
  private final Map<Path, String> damage = new LinkedHashMap<>();
  private final List<IOException> failures = new ArrayList<>();

  private RedundantFile(ChecksummedJson<T> json) {
    this.json = json;
  }

  /**
   * Reads the copies, and changes nothing.
   *
   * @throws NewerFormatException if a newer build wrote one of them
   */
  static <T extends Record> RedundantFile<T> read(ChecksummedJson<T> json, List<Path> paths)
      throws NewerFormatException {
    RedundantFile<T> copies = new RedundantFile<>(json);
    for (Path path : paths) {
      try {
        json.read(path).ifPresent(value -> copies.whole.put(path, value));
      } catch (NewerFormatException e) {
        throw e;
      } catch (ChecksummedJson.BrokenSealException e) {
        copies.damage.put(path, "it is damaged: " + e.getMessage());
      } catch (IOException e) {
        copies.damage.put(path, "it cannot be read: " + e);
        copies.failures.add(e);
      }
    }
    return copies;
  }

  /** The contents of the whole copies, in the order of their paths. */
  Map<Path, T> whole() {
    return Collections.unmodifiableMap(whole);
  }

  /** Returns the whole copy with the highest revision; of equal ones, the first. */
  Optional<T> newest(ToLongFunction<T> revision) {
    return whole.values().stream().max(Comparator.comparingLong(revision));
  }

  /** Returns one sentence for each damaged copy. */
  List<String> damage() {
    return damage.entrySet().stream().map(each -> each.getKey() + ": " + each.getValue()).toList();
  }

  /** Returns whether there may be copies, but none is whole. */
  boolean areLost() {
    return whole.isEmpty() && !damage.isEmpty();
  }

  /** Throws if no copy is whole, and one could not be read. A later try may then find more. */
  void requireReadable() throws IOException {
    if (whole.isEmpty() && !failures.isEmpty()) {
      throw failures.getLast();
    }
  }

  /**
   * Makes these copies hold the value. A copy that cannot be written stays as it is.
   *
   * @param mayBeMissing whether a missing copy is expected, and worth no warning
   * @throws IOException if no copy holds the value afterwards
   */
  void mend(List<Path> paths, T value, boolean mayBeMissing) throws IOException {
    int failed = 0;
    for (Path path : paths) {
      if (value.equals(whole.get(path))) {
        continue;
      }
      if (!mayBeMissing || damage.containsKey(path) || whole.containsKey(path)) {
        String reason =
            damage.getOrDefault(
                path, whole.containsKey(path) ? "it is an older copy" : "it is missing");
        LOG.warn("identity file restored from a copy: path={} because {}", path, reason);
      }
      try {
        json.writeWithDirectory(path, value);
      } catch (IOException e) {
        if (++failed == paths.size()) {
          throw e;
        }
        LOG.warn("copy of an identity file cannot be written; another one counts", e);
      }
    }
  }
}
