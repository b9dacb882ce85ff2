package io.ottla.kafka.handler.cluster;

import io.ottla.security.authorization.Action;
import io.ottla.security.authorization.Permissions;
import java.util.Optional;

/**
 * Encodes a principal's permissions as Kafka's authorized operations bit field. Bit positions are
 * the codes of {@code org.apache.kafka.common.acl.AclOperation}.
 */
final class AuthorizedOperations {
  /** The value returned if the client did not request authorized operations. */
  static final int OMITTED = Integer.MIN_VALUE;

  private static final int READ = 1 << 3;
  private static final int WRITE = 1 << 4;
  private static final int CREATE = 1 << 5;
  private static final int DELETE = 1 << 6;
  private static final int ALTER = 1 << 7;
  private static final int DESCRIBE = 1 << 8;
  private static final int CLUSTER_ACTION = 1 << 9;
  private static final int DESCRIBE_CONFIGS = 1 << 10;
  private static final int ALTER_CONFIGS = 1 << 11;
  private static final int IDEMPOTENT_WRITE = 1 << 12;

  private AuthorizedOperations() {}

  /** Returns the authorized operations on a cluster. */
  static int onCluster(Permissions permissions, String cluster) {
    Optional<String> clusterName = Optional.of(cluster);
    Optional<String> any = Optional.empty();
    return bitsIf(
            permissions.allows(Action.DESCRIBE, clusterName, any), DESCRIBE | DESCRIBE_CONFIGS)
        | bitsIf(permissions.allows(Action.PRODUCE, clusterName, any), IDEMPOTENT_WRITE)
        | bitsIf(
            permissions.allows(Action.OPERATE, clusterName, any), CREATE | ALTER | ALTER_CONFIGS)
        | bitsIf(permissions.allows(Action.ADMINISTER, clusterName, any), CLUSTER_ACTION);
  }

  /** Returns the authorized operations on a topic. */
  static int onTopic(Permissions permissions, String cluster, String topic) {
    Optional<String> clusterName = Optional.of(cluster);
    Optional<String> topicName = Optional.of(topic);
    return bitsIf(
            permissions.allows(Action.DESCRIBE, clusterName, topicName),
            DESCRIBE | DESCRIBE_CONFIGS)
        | bitsIf(permissions.allows(Action.CONSUME, clusterName, topicName), READ)
        | bitsIf(permissions.allows(Action.PRODUCE, clusterName, topicName), WRITE)
        | bitsIf(
            permissions.allows(Action.OPERATE, clusterName, topicName),
            CREATE | DELETE | ALTER | ALTER_CONFIGS);
  }

  private static int bitsIf(boolean allowed, int operations) {
    return allowed ? operations : 0;
  }
}
