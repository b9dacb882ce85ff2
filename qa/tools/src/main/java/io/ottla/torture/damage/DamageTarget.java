package io.ottla.torture.damage;

import java.nio.file.Path;

/**
 * A file or a directory that can be damaged. Immutable.
 *
 * @param kind the kind of file, as in the report
 * @param scope the group, partition, broker or process to which the target belongs. Damages to two
 *     scopes of one broker are independent, unless one scope is the broker.
 * @param path the path below the data directory
 */
record DamageTarget(String kind, String scope, Path path, boolean directory) {
  static final String BROKER = "broker";
  static final String PROCESS = "process";

  boolean isShared() {
    return scope.equals(BROKER) || scope.equals(PROCESS);
  }
}
