package io.ottla.kafka.handler.cluster;

import io.ottla.security.authorization.Action;
import io.ottla.security.authorization.Permissions;
import java.util.Optional;

/**
 * What a caller may do, as the bits of Kafka's operations. The number of each bit is the code in
 * {@code org.apache.kafka.common.acl.AclOperation}.
 */
final class Operations {
  /** The answer for clients that have not asked. */
  static final int NOT_ASKED = Integer.MIN_VALUE;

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

  private Operations() {}

  /** Returns what a caller may do with a cluster as a whole. */
  static int onCluster(Permissions rights, String cluster) {
    Optional<String> name = Optional.of(cluster);
    Optional<String> any = Optional.empty();
    return bits(rights.allows(Action.DESCRIBE, name, any, any), DESCRIBE | DESCRIBE_CONFIGS)
        | bits(rights.allows(Action.PRODUCE, name, any, any), IDEMPOTENT_WRITE)
        | bits(rights.allows(Action.OPERATE, name, any, any), CREATE | ALTER | ALTER_CONFIGS)
        | bits(rights.allows(Action.ADMINISTER, name, any, any), CLUSTER_ACTION);
  }

  /** Returns what a caller may do with a topic. */
  static int onTopic(Permissions rights, String cluster, String topic) {
    Optional<String> name = Optional.of(cluster);
    Optional<String> one = Optional.of(topic);
    Optional<String> any = Optional.empty();
    return bits(rights.allows(Action.DESCRIBE, name, one, any), DESCRIBE | DESCRIBE_CONFIGS)
        | bits(rights.allows(Action.CONSUME, name, one, any), READ)
        | bits(rights.allows(Action.PRODUCE, name, one, any), WRITE)
        | bits(
            rights.allows(Action.OPERATE, name, one, any), CREATE | DELETE | ALTER | ALTER_CONFIGS);
  }

  private static int bits(boolean areAllowed, int operations) {
    return areAllowed ? operations : 0;
  }
}
