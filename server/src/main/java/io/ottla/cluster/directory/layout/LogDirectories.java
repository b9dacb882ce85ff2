package io.ottla.cluster.directory.layout;

import io.ottla.platform.result.ServiceException;
import io.ottla.state.metadata.Names;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Validates and resolves the log directories of clusters. A log directory is a client-supplied
 * relative path that must stay within the data directories. Immutable and thread-safe.
 *
 * <p>It has 1 to 4 segments, each of which follows the rules for cluster names. A segment must not
 * be a symbolic link, or have the name of one of the server's identity or lock files.
 */
public final class LogDirectories {
  /** Matches the names of the server's identity and lock files, including their temporary files. */
  private static final Pattern RESERVED_NAME =
      Pattern.compile(
          "(deployment|node|cluster|recovery|broker)\\.(json|copy|lock)(\\.tmp)?",
          Pattern.CASE_INSENSITIVE);

  private static final Pattern REDUNDANT_PART = Pattern.compile("(?<=^|/)\\./|(?<=[^/])/\\z");

  private static final int MAX_SEGMENTS = 4;

  private final List<Path> dataDirectories;

  /**
   * Creates an instance for the given data directories.
   *
   * @param dataDirectories at least one absolute, normalized path
   */
  public LogDirectories(List<Path> dataDirectories) {
    if (dataDirectories.isEmpty()) {
      throw new IllegalArgumentException("at least one data directory is required");
    }
    this.dataDirectories = List.copyOf(dataDirectories);
  }

  /** Returns the data directories, in the order given. */
  public List<Path> dataDirectories() {
    return dataDirectories;
  }

  /**
   * Removes each {@code ./} and a trailing slash, so that a directory has only one spelling. The
   * result still has to be validated.
   */
  public static String normalize(String logDirectory) {
    return REDUNDANT_PART.matcher(logDirectory).replaceAll("");
  }

  /**
   * Throws {@code INVALID_REQUEST} if {@code logDirectory} is malformed, or if its path contains a
   * symbolic link or a file. Does not check for other problems, such as conflicts with existing
   * clusters.
   */
  public void validate(String logDirectory) {
    if (logDirectory.startsWith("/")) {
      throw invalid(
          "must be a relative path, such as logs. It is created in the server's data directory,"
              + " which --data-dir selects");
    }
    String[] segments = logDirectory.split("/", -1);
    if (segments.length > MAX_SEGMENTS) {
      throw invalid("has more than " + MAX_SEGMENTS + " segments");
    }
    for (String segment : segments) {
      if (!Names.isClusterName(segment)) {
        throw invalid(
            "must be a path within the data directory, such as logs or logs/main. Each of its"
                + " names starts with a letter or digit, and has at most 100 letters, digits,"
                + " dots, hyphens and underscores");
      }
      if (RESERVED_NAME.matcher(segment).matches()) {
        throw invalid("must not contain the reserved name " + segment);
      }
    }
    for (Path dataDirectory : dataDirectories) {
      Path path = dataDirectory;
      for (String segment : segments) {
        path = path.resolve(segment);
        if (Files.isSymbolicLink(path)) {
          throw invalid("must not contain a symbolic link");
        }
        if (Files.exists(path, LinkOption.NOFOLLOW_LINKS)
            && !Files.isDirectory(path, LinkOption.NOFOLLOW_LINKS)) {
          throw invalid("contains a segment that is not a directory");
        }
      }
    }
  }

  private static ServiceException invalid(String reason) {
    return ServiceException.invalid("log_directory", "log_directory " + reason);
  }

  /** Returns whether two log directories are equal or one contains the other. */
  public static boolean overlap(String first, String second) {
    return (first + "/").startsWith(second + "/") || (second + "/").startsWith(first + "/");
  }

  /** Returns the cluster's directory in every data directory. */
  public List<Path> clusterDirectories(String logDirectory) {
    return dataDirectories.stream().map(directory -> directory.resolve(logDirectory)).toList();
  }
}
