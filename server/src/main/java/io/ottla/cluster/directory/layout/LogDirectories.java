package io.ottla.cluster.directory.layout;

import io.ottla.platform.result.ServiceError;
import io.ottla.state.metadata.Names;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * The directories in which clusters may lie. Callers name a relative directory, which always stays
 * within the data directories. Immutable, thread-safe.
 *
 * <p>A log directory has 1 to 4 segments, each with the form of a cluster name. A segment must not
 * be a symbolic link. It must not have the name of one of the server's deployment, cluster or
 * broker files.
 */
public final class LogDirectories {
  /**
   * The names of the server's deployment, cluster and broker files, also while they are written.
   */
  private static final Pattern OWN_FILE =
      Pattern.compile(
          "(deployment|cluster|broker)\\.(json|copy|lock)(\\.tmp)?", Pattern.CASE_INSENSITIVE);

  private static final int MAX_SEGMENTS = 4;

  private final List<Path> dataDirectories;

  /** Creates the rules for these data directories: at least one, absolute and normalised. */
  public LogDirectories(List<Path> dataDirectories) {
    if (dataDirectories.isEmpty()) {
      throw new IllegalArgumentException("at least one data directory is needed");
    }
    this.dataDirectories = List.copyOf(dataDirectories);
  }

  /** Returns the data directories, in the order given. */
  public List<Path> dataDirectories() {
    return dataDirectories;
  }

  /**
   * Returns a refusal if {@code logDirectory} has a wrong form or its path leads through a link or
   * a file. Other reasons are not checked.
   */
  public Optional<ServiceError> refusalOf(String logDirectory) {
    String[] segments = logDirectory.split("/", -1);
    if (segments.length > MAX_SEGMENTS) {
      return refuse("has more than " + MAX_SEGMENTS + " segments");
    }
    for (String segment : segments) {
      if (!Names.isClusterName(segment)) {
        return refuse(
            "must be 1 to 4 relative segments of the form "
                + Names.CLUSTER_REGEX
                + ", separated by \"/\"");
      }
      if (OWN_FILE.matcher(segment).matches()) {
        return refuse("must not use " + segment + ", which is the name of a file of the server's");
      }
    }
    for (Path dataDirectory : dataDirectories) {
      Path path = dataDirectory;
      for (String segment : segments) {
        path = path.resolve(segment);
        if (Files.isSymbolicLink(path)) {
          return refuse("leads through a symbolic link");
        }
        if (Files.exists(path, LinkOption.NOFOLLOW_LINKS)
            && !Files.isDirectory(path, LinkOption.NOFOLLOW_LINKS)) {
          return refuse("leads through something that is not a directory");
        }
      }
    }
    return Optional.empty();
  }

  private static Optional<ServiceError> refuse(String reason) {
    return Optional.of(ServiceError.invalid("log_directory", "log_directory " + reason));
  }

  /** Returns whether two log directories are equal or one lies within the other. */
  public static boolean overlap(String one, String other) {
    return (one + "/").startsWith(other + "/") || (other + "/").startsWith(one + "/");
  }

  /** Returns the cluster's directory in every data directory. */
  public List<Path> clusterDirectories(String logDirectory) {
    return dataDirectories.stream().map(directory -> directory.resolve(logDirectory)).toList();
  }
}
