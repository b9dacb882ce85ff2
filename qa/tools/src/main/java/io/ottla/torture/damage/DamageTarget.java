package io.ottla.torture.damage;

import java.nio.file.Path;

/**
 * A file or directory that can be damaged. Immutable.
 *
 * @param kind the kind of file, as shown in the report
 * @param scope the group, partition, broker or process to which the target belongs. Faults in two
 *     different scopes of a broker are independent, unless one scope is the broker itself.
 * @param path the path relative to the data directory
 */
record DamageTarget(String kind, String scope, Path path, boolean isDirectory) {
  static final String BROKER_SCOPE = "broker";
  static final String PROCESS_SCOPE = "process";

  boolean isShared() {
    return scope.equals(BROKER_SCOPE) || scope.equals(PROCESS_SCOPE);
  }
}
