package io.ottla.kafka.handler.group;

import io.ottla.cluster.api.AuthorizationContext;
import io.ottla.kafka.request.Client;
import io.ottla.kafka.request.ListenerBroker;
import io.ottla.security.authorization.Action;

/** The rights of a caller to a group, as the bits of Kafka's operations. Stateless. */
public final class GroupOperations {
  private static final int NOT_ASKED = Integer.MIN_VALUE;
  private static final int READ = 1 << 3;
  private static final int DELETE = 1 << 6;
  private static final int DESCRIBE = 1 << 8;

  private GroupOperations() {}

  /** Returns the operations, if the client has asked for them. */
  public static int of(ListenerBroker seat, Client client, String group, boolean isAsked) {
    return isAsked
        ? bit(seat, client, group, Action.CONSUME, READ)
            | bit(seat, client, group, Action.OPERATE, DELETE)
            | bit(seat, client, group, Action.DESCRIBE, DESCRIBE)
        : NOT_ASKED;
  }

  private static int bit(
      ListenerBroker seat, Client client, String group, Action action, int operation) {
    AuthorizationContext permit =
        new AuthorizationContext(client.principal().permissions(), action);
    return permit.allowsGroup(seat.cluster().name(), group) ? operation : 0;
  }
}
