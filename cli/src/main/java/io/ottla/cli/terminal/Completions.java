package io.ottla.cli.terminal;

import java.util.Iterator;
import java.util.List;

/** Shell completion candidates for arguments and option values. */
public final class Completions {
  private Completions() {}

  /**
   * Returns a shell command substitution as the only candidate. The completion script evaluates it,
   * which runs {@code ./ottla} to list the names.
   */
  private static Iterator<String> fromServer(String resourceType) {
    return List.of("$(__ottla_names " + resourceType + ")").iterator();
  }

  /** The names of the existing topics. */
  public static final class Topics implements Iterable<String> {
    @Override
    public Iterator<String> iterator() {
      return fromServer("topic");
    }
  }

  /** The names of the existing groups. */
  public static final class Groups implements Iterable<String> {
    @Override
    public Iterator<String> iterator() {
      return fromServer("group");
    }
  }

  /** The names of the existing clusters. */
  public static final class Clusters implements Iterable<String> {
    @Override
    public Iterator<String> iterator() {
      return fromServer("cluster");
    }
  }

  /** The named start and end positions of {@code consume}. */
  public static final class Positions implements Iterable<String> {
    @Override
    public Iterator<String> iterator() {
      return List.of("earliest", "latest").iterator();
    }
  }

  /** The compression codecs of a topic. */
  public static final class Codecs implements Iterable<String> {
    @Override
    public Iterator<String> iterator() {
      return List.of("none", "gzip", "snappy", "lz4", "zstd").iterator();
    }
  }

  /** The timestamp types of a topic. */
  public static final class TimestampTypes implements Iterable<String> {
    @Override
    public Iterator<String> iterator() {
      return List.of("create_time", "log_append_time").iterator();
    }
  }

  /** The cleanup policies of a topic. */
  public static final class CleanupPolicies implements Iterable<String> {
    @Override
    public Iterator<String> iterator() {
      return List.of("delete", "compact", "compact,delete", "none").iterator();
    }
  }
}
