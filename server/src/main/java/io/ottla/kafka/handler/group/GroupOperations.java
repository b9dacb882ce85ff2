package io.ottla.kafka.handler.group;

import io.ottla.cluster.api.AuthorizationContext;
import io.ottla.kafka.request.Client;
import io.ottla.kafka.request.ListenerBroker;
import io.ottla.security.authorization.Action;
import io.ottla.service.coordinator.GroupAuthorization;

/**
 * Encodes a principal's permissions on a group as Kafka's authorized operations bit field.
 * Stateless.
 */
public final class GroupOperations {
  /** The bit for permission to delete the group. */
  public static final int DELETE = 1 << 6;

  private static final int OMITTED = Integer.MIN_VALUE;
  private static final int READ = 1 << 3;
  private static final int DESCRIBE = 1 << 8;

  private GroupOperations() {}

  /**
   * Returns the authorized operations, or {@code Integer.MIN_VALUE} if the client did not request
   * them.
   */
  public static int of(ListenerBroker broker, Client client, String group, boolean isRequested) {
    return isRequested
        ? bitIfAllowed(broker, client, group, Action.CONSUME, READ)
            | bitIfAllowed(broker, client, group, Action.OPERATE, DELETE)
            | bitIfAllowed(broker, client, group, Action.DESCRIBE, DESCRIBE)
        : OMITTED;
  }

  private static int bitIfAllowed(
      ListenerBroker broker, Client client, String group, Action action, int operation) {
    AuthorizationContext authorization =
        new AuthorizationContext(client.principal().permissions(), action);
    return GroupAuthorization.of(authorization, broker.cluster(), group).isAllowed()
        ? operation
        : 0;
  }
}
