package io.ottla.cli.terminal;

import java.util.Iterator;
import java.util.List;

/** The candidates that a shell offers for an argument, such as names and places. */
public final class Names {
  private Names() {}

  /**
   * Returns a command instead of candidates. The completion script runs this command, which asks
   * {@code ./ottla} for the names.
   */
  private static Iterator<String> ofServer(String noun) {
    return List.of("$(__ottla_names " + noun + ")").iterator();
  }

  /** The names of the existing topics. */
  public static final class Topics implements Iterable<String> {
    /** The constructor that picocli calls. */
    public Topics() {}

    @Override
    public Iterator<String> iterator() {
      return ofServer("topic");
    }
  }

  /** The names of the existing groups. */
  public static final class Groups implements Iterable<String> {
    /** The constructor that picocli calls. */
    public Groups() {}

    @Override
    public Iterator<String> iterator() {
      return ofServer("group");
    }
  }

  /** The names of the existing clusters. */
  public static final class Clusters implements Iterable<String> {
    /** The constructor that picocli calls. */
    public Clusters() {}

    @Override
    public Iterator<String> iterator() {
      return ofServer("cluster");
    }
  }

  /** The places at which reading may start and end. */
  public static final class Places implements Iterable<String> {
    /** The constructor that picocli calls. */
    public Places() {}

    @Override
    public Iterator<String> iterator() {
      return List.of("beginning", "end").iterator();
    }
  }

  /** The codecs that may compress a topic's events. */
  public static final class Codecs implements Iterable<String> {
    /** The constructor that picocli calls. */
    public Codecs() {}

    @Override
    public Iterator<String> iterator() {
      return List.of("none", "gzip", "snappy", "lz4", "zstd").iterator();
    }
  }

  /** The sources of the times of a topic's events. */
  public static final class TimestampTypes implements Iterable<String> {
    /** The constructor that picocli calls. */
    public TimestampTypes() {}

    @Override
    public Iterator<String> iterator() {
      return List.of("create_time", "log_append_time").iterator();
    }
  }

  /** The policies by which a topic's old events are removed. */
  public static final class CleanupPolicies implements Iterable<String> {
    /** The constructor that picocli calls. */
    public CleanupPolicies() {}

    @Override
    public Iterator<String> iterator() {
      return List.of("delete", "compact", "compact,delete").iterator();
    }
  }
}
