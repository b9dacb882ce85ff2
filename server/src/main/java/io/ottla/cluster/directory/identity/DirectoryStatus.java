package io.ottla.cluster.directory.identity;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;

/** The result of inspecting a broker's place. Immutable. */
sealed interface DirectoryStatus {
  /** Returns the data directory that contains the place. */
  Path dataDirectory();

  /**
   * Returns in words what was found at a place that is not the broker's current directory.
   *
   * @param place the directory that was inspected
   */
  default String describe(String place) {
    return switch (this) {
      case Nothing _ -> "its directory " + place + " is missing or empty";
      case Other(Path _, String reason) ->
          "its directory " + place + " is not its current one: " + reason;
      case Unknown(Path _, boolean _, String damage) ->
          "nothing says whose the directory "
              + place
              + " is"
              + (damage.isEmpty() ? ": its broker.json is missing" : ": " + damage);
      case Failed(Path _, IOException cause) ->
          "its directory " + place + " cannot be looked at: " + cause.getMessage();
      case Own _ -> throw new IllegalStateException("its own: " + place);
    };
  }

  /** Returns why the place is not used, in small letters, digits and hyphens. */
  default String whyNotUsed() {
    return switch (this) {
      case Nothing _ -> "missing";
      case Unknown _ -> "no-identity";
      case Other(Path _, String reason) -> reason;
      case Own _ -> throw new IllegalStateException("its own: " + dataDirectory());
      case Failed _ -> throw new IllegalStateException("failed: " + dataDirectory());
    };
  }

  /**
   * The broker's current directory.
   *
   * @param generation the generation of the broker's last start
   * @param isWhole whether both copies of the broker's identity are whole
   */
  record Own(Path dataDirectory, long generation, boolean isWhole) implements DirectoryStatus {}

  /** A place that is missing or holds no broker's data. */
  record Nothing(Path dataDirectory) implements DirectoryStatus {}

  /**
   * A directory with data, but without an identity that says which broker it belongs to.
   *
   * @param fits whether its journals are those of groups that this broker is a member of
   * @param damage the damage of its identity files, or an empty string
   */
  record Unknown(Path dataDirectory, boolean fits, String damage) implements DirectoryStatus {}

  /** A place that cannot be read, or whose data directory is not among those given. */
  record Failed(Path dataDirectory, IOException cause) implements DirectoryStatus {}

  /**
   * A directory whose own identity says that it is not this broker's current one.
   *
   * @param reason the reason, in small letters, digits and hyphens
   */
  record Other(Path dataDirectory, String reason) implements DirectoryStatus {}

  /**
   * Returns whether a directory without an identity is taken as the broker's. This requires that
   * its journals are those of the broker's groups. It also requires that no broker has an identity,
   * since then no broker can be recreated from the others.
   */
  static boolean adopts(int id, Map<Integer, DirectoryStatus> found) {
    boolean nobodyHasIdentity =
        found.values().stream()
            .allMatch(
                each ->
                    each instanceof DirectoryStatus.Unknown
                        || each instanceof DirectoryStatus.Nothing);
    return nobodyHasIdentity
        && found.get(id) instanceof DirectoryStatus.Unknown unknown
        && unknown.fits();
  }
}
