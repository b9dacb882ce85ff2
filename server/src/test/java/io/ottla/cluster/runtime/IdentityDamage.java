package io.ottla.cluster.runtime;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Records the damage done to a deployment's identity files and broker directories, and determines
 * whether the server must still start and serve. The rules are those of {@code
 * docs/decisions/0017-directory-identity-and-quarantine.md}; where that decision leaves the outcome
 * unspecified, nothing is required. Not thread-safe.
 */
final class IdentityDamage {
  private final int brokerCount;
  private final List<String> descriptions = new ArrayList<>();
  private final Set<String> damagedFiles = new HashSet<>();
  private final Set<Integer> damagedBrokers = new HashSet<>();

  /**
   * Creates an instance with no damage recorded.
   *
   * @param brokerCount number of brokers in the only cluster, {@code c1}
   */
  IdentityDamage(int brokerCount) {
    this.brokerCount = brokerCount;
  }

  /** Records damage to a broker directory. */
  void recordBroker(int id, String description) {
    damagedBrokers.add(id);
    descriptions.add(description);
  }

  /** Records damage to one of the two copies of an identity file. */
  void recordFile(Path data, Path file, String description) {
    damagedFiles.add(data.relativize(file).toString().replace('\\', '/'));
    descriptions.add(description);
  }

  /**
   * Returns whether the process must start, which is the case if a copy of the deployment file is
   * intact.
   */
  boolean mustOpen() {
    return !bothCopiesDamaged("deployment");
  }

  /**
   * Returns whether every event must be served. That is the case if the process must start, only a
   * minority of the brokers is damaged, and the cluster's identity is available from a copy of the
   * cluster file or from the files of all brokers.
   */
  boolean mustServe() {
    long lostBrokers = 0;
    for (int id = 1; id <= brokerCount; id++) {
      if (damagedBrokers.contains(id) || bothCopiesDamaged("c1/broker-" + id + "/broker")) {
        lostBrokers++;
      }
    }
    boolean isClusterIdentified = !bothCopiesDamaged("c1/cluster") || lostBrokers == 0;
    return mustOpen() && isClusterIdentified && lostBrokers <= (brokerCount - 1) / 2;
  }

  private boolean bothCopiesDamaged(String baseName) {
    return damagedFiles.contains(baseName + ".json") && damagedFiles.contains(baseName + ".copy");
  }

  @Override
  public String toString() {
    return descriptions.toString();
  }
}
