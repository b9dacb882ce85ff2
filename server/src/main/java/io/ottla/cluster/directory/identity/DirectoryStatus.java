package io.ottla.cluster.directory.identity;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** The result of inspecting a broker directory. Immutable. */
sealed interface DirectoryStatus {
  /** Returns the data directory that contains the inspected path. */
  Path dataDirectory();

  /**
   * Returns a human-readable description of the problem. Must not be called on {@link Valid}.
   *
   * @param brokerDirectory the inspected path
   */
  default String describe(String brokerDirectory) {
    return switch (this) {
      case Missing _ -> "its directory " + brokerDirectory + " is missing or empty";
      case Mismatched(Path _, String reason) ->
          brokerDirectory + " is not its current directory: " + reason;
      case Unidentified(Path _, boolean _, List<String> damage) ->
          "directory "
              + brokerDirectory
              + " has no valid identity file"
              + (damage.isEmpty()
                  ? ": its broker.json is missing"
                  : ": " + String.join("; ", damage));
      case Failed(Path _, IOException cause) ->
          "its directory " + brokerDirectory + " cannot be read: " + cause.getMessage();
      case Valid _ ->
          throw new IllegalStateException(
              "no problem to describe for a valid directory: " + brokerDirectory);
    };
  }

  /** Returns why the directory is unusable, as a code of lowercase letters, digits and hyphens. */
  default String reasonCode() {
    return switch (this) {
      case Missing _ -> "missing";
      case Unidentified _ -> "no-identity";
      case Mismatched(Path _, String reason) -> reason;
      case Valid _ ->
          throw new IllegalStateException(
              "no reason code for a valid directory: " + dataDirectory());
      case Failed _ ->
          throw new IllegalStateException(
              "no reason code for a failed inspection: " + dataDirectory());
    };
  }

  /**
   * The directory is the broker's current one.
   *
   * @param generation the generation of the broker's last start
   * @param isIntact whether both copies of {@code broker.json} are intact
   */
  record Valid(Path dataDirectory, long generation, boolean isIntact) implements DirectoryStatus {}

  /** The directory does not exist or contains no broker data. */
  record Missing(Path dataDirectory) implements DirectoryStatus {}

  /**
   * The directory contains data but no valid identity file.
   *
   * @param journalsMatch whether its journals belong to the broker's groups
   * @param damage a description of each corrupt identity file; empty if they are missing
   */
  record Unidentified(Path dataDirectory, boolean journalsMatch, List<String> damage)
      implements DirectoryStatus {}

  /** The directory is unreadable, or its data directory is not configured. */
  record Failed(Path dataDirectory, IOException cause) implements DirectoryStatus {}

  /**
   * The identity file shows that the directory is stale or belongs to a different broker.
   *
   * @param reason a code of lowercase letters, digits and hyphens
   */
  record Mismatched(Path dataDirectory, String reason) implements DirectoryStatus {}

  /**
   * Returns whether the broker automatically adopts a directory that has no identity file. The
   * journals must match the broker's groups, and no broker may have an identity file, in which case
   * rebuilding from the others is impossible.
   */
  static boolean isAdoptable(int id, Map<Integer, DirectoryStatus> statuses) {
    boolean noneIdentified =
        statuses.values().stream()
            .allMatch(status ->
                status instanceof DirectoryStatus.Unidentified
                    || status instanceof DirectoryStatus.Missing);
    return noneIdentified
        && statuses.get(id) instanceof DirectoryStatus.Unidentified unidentified
        && unidentified.journalsMatch();
  }
}
