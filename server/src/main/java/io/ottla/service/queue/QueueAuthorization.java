package io.ottla.service.queue;

import io.ottla.cluster.api.AuthorizationContext;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.security.authorization.Action;
import io.ottla.state.metadata.Queue;
import java.util.List;
import java.util.Optional;

/**
 * Decides who may see, create and change the queues of a cluster, for all protocols. Errors name
 * neither the topics nor the owner of a queue. Immutable.
 *
 * <p>Invariant: every change is checked against the definition that its compare-and-set expects. A
 * concurrent transfer or re-creation therefore fails the change, instead of bypassing the check.
 */
record QueueAuthorization(AuthorizationContext context, ServingCluster cluster) {
  /**
   * Returns whether the queue must look like a missing one. It does unless the principal may see
   * it, or could find out by creating a queue with its name.
   */
  boolean isHidden(Queue queue) {
    return !mayKnowExistence(queue.name())
        && ServiceResult.errorOf(() -> checkVisible(queue)).isPresent();
  }

  /** Checks that the principal may be told that no queue has this name. */
  void checkMissing(String name) {
    if (!mayKnowExistence(name)) {
      ServiceResult.throwIfPresent(
          forbidden(
              "queue %s does not exist, or permission for its topics is missing"
                  .formatted(ServiceError.abbreviate(name))));
    }
  }

  private boolean mayKnowExistence(String name) {
    return context.permissions().allowsEverywhere(Action.DESCRIBE)
        || context.permissions().allowsNewQueue(cluster.name(), name)
        || allowsWebhook(name, Optional.empty());
  }

  /**
   * Checks the context's action on an existing queue. Seeing or consuming it requires permission
   * for at least one of its topics.
   */
  void checkAccess(Queue queue) {
    if (context.action() == Action.MANAGE_QUEUE || context.action() == Action.MANAGE_WEBHOOK) {
      checkManage(queue);
    } else {
      checkVisible(queue);
    }
  }

  /** Checks that the context's action is allowed on at least one topic of the queue. */
  private void checkVisible(Queue queue) {
    boolean isAllowed =
        queue.sources().isEmpty()
            ? context.allowsGroup(cluster, queue.name())
            : queue.sources().stream().anyMatch(source -> allowsTopic(queue, source.topic()));
    if (!isAllowed) {
      ServiceResult.throwIfPresent(
          forbidden(
              "missing permission: %s a topic of queue %s"
                  .formatted(context.action().text(), queue.name())));
    }
  }

  /** Checks that a queue with this name may be created. Its topics are authorized separately. */
  void checkCreate(String name) {
    if (context.action() == Action.MANAGE_WEBHOOK) {
      checkManageWebhook(name, List.of());
      return;
    }
    if (!context.permissions().allowsNewQueue(cluster.name(), name)) {
      ServiceResult.throwIfPresent(
          forbidden(
              "creating queue %1$s requires the operator role, or a grant that names it, such as consume:TOPIC@%1$s"
                  .formatted(ServiceError.abbreviate(name))));
    }
  }

  /** Checks that a definition may be replaced; {@code before} is empty for a new queue. */
  void checkChange(Optional<Queue> before, Queue after) {
    if (before.equals(Optional.of(after))) {

      return;
    }
    Optional<ServiceError> error =
        before.isEmpty()
            ? ServiceResult.errorOf(() -> checkCreate(after.name()))
            : ServiceResult.errorOf(() -> checkManage(before.get()));
    boolean changesOwner = !before.map(Queue::owner).orElse(context.owner()).equals(after.owner());
    if (error.isEmpty() && changesOwner && !context.permissions().allows(Action.OPERATE)) {
      ServiceResult.throwIfPresent(
          forbidden("changing the owner of a queue requires the operator role"));
      return;
    }
    ServiceResult.throwIfPresent(error);
    checkManage(after);
  }

  /** Checks that a queue may be changed or deleted. */
  void checkManage(Queue queue) {
    if (context.permissions().allows(Action.OPERATE)) {

      return;
    }
    if (queue.webhook().isPresent()) {
      checkManageWebhook(queue.name(), queue.topics());
      return;
    }
    if (!context.owner().equals(queue.owner())) {
      ServiceResult.throwIfPresent(
          forbidden(
              "changing queue %s or its topics requires the operator role or ownership"
                  .formatted(queue.name())));
      return;
    }
    if (!queue.topics().stream().allMatch(topic -> allowsTopic(queue, topic))) {
      ServiceResult.throwIfPresent(
          forbidden("missing permission: consume all topics of queue " + queue.name()));
    }
  }

  /** A webhook is managed by all principals whose grants cover it, regardless of its owner. */
  private void checkManageWebhook(String name, List<String> topics) {
    var consumer = new AuthorizationContext(context.permissions(), Action.CONSUME);
    boolean isAllowed =
        allowsWebhook(name, Optional.empty())
            && topics.stream()
                .allMatch(
                    topic ->
                        allowsWebhook(name, Optional.of(topic))
                            && consumer.allowsTopic(cluster.name(), topic));
    if (!isAllowed) {
      ServiceResult.throwIfPresent(
          forbidden(
              ("managing webhook %1$s requires the operator role, or the grants webhook:TOPIC@%1$s"
                      + " and consume:TOPIC for each of its topics")
                  .formatted(ServiceError.abbreviate(name))));
    }
  }

  private boolean allowsWebhook(String name, Optional<String> topic) {
    return context
        .permissions()
        .allows(Action.MANAGE_WEBHOOK, Optional.of(cluster.name()), topic, Optional.of(name));
  }

  private boolean allowsTopic(Queue queue, String topic) {
    return context.allowsTopicInGroup(cluster.name(), topic, queue.name());
  }

  private static Optional<ServiceError> forbidden(String detail) {
    return Optional.of(ServiceError.of(ErrorCode.FORBIDDEN, detail));
  }
}
