package io.ottla.service.queue;

import io.ottla.cluster.api.AuthorizationContext;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.security.authorization.Action;
import io.ottla.service.coordinator.GroupAuthorization;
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
    return !mayKnowExistence(queue.name()) && !isVisible(queue);
  }

  /** Checks that the principal may be told that no queue has this name. */
  void checkMissing(String name) {
    if (!mayKnowExistence(name)) {
      throw forbidden(
          "queue %s does not exist, or permission for it is missing; %s"
              .formatted(ServiceError.abbreviate(name), remedy(name)));
    }
  }

  private boolean mayKnowExistence(String name) {
    return context.permissions().allowsEverywhere(Action.DESCRIBE)
        || context.permissions().allowsNewQueue(cluster.name(), name)
        || mayCreateWebhook(name);
  }

  private String remedy(String name) {
    return "add the grant "
        + context
            .permissions()
            .grantFor(context.action(), Optional.empty(), ServiceError.abbreviate(name));
  }

  /**
   * Throws {@code FORBIDDEN} unless the grants cover the name and the topics, if it were the
   * principal's.
   */
  void checkName(String name, List<String> topics) {
    var owned = GroupAuthorization.ifOwned(context, cluster, name);
    owned.check();
    owned.checkTopics(topics);
  }

  /**
   * Returns whether the context's action is allowed on an existing queue. Seeing or consuming it
   * requires permission for at least one of its topics.
   */
  boolean mayAccess(Queue queue) {
    return isManaging() ? mayManage(queue) : isVisible(queue);
  }

  /** Throws {@code FORBIDDEN} unless {@link #mayAccess} is true. */
  void checkAccess(Queue queue) {
    if (isManaging()) {
      checkManage(queue);
    } else if (!isVisible(queue)) {
      throw forbidden(
          "missing permission: %s a topic of queue %s; %s"
              .formatted(context.action().text(), queue.name(), remedy(queue.name())));
    }
  }

  private boolean isManaging() {
    return context.action() == Action.MANAGE_QUEUE || context.action() == Action.MANAGE_WEBHOOK;
  }

  /** Returns whether the context's action is allowed on at least one topic of the queue. */
  private boolean isVisible(Queue queue) {
    return queue.sources().isEmpty()
        ? in(context.action(), queue).isAllowed()
        : queue.sources().stream().anyMatch(source -> allowsTopic(queue, source.topic()));
  }

  /** Checks that a queue with this name may be created. Its topics are authorized separately. */
  void checkCreate(String name) {
    if (context.action() == Action.MANAGE_WEBHOOK) {
      if (!mayCreateWebhook(name)) {
        throw webhookForbidden(name);
      }
    } else if (!context.permissions().allowsNewQueue(cluster.name(), name)) {
      throw forbidden(
          "creating queue %1$s requires the operator role, or a grant that names it, such as consume:TOPIC@%1$s"
              .formatted(ServiceError.abbreviate(name)));
    }
  }

  /** Checks that a definition may be replaced; {@code before} is empty for a new queue. */
  void checkChange(Optional<Queue> before, Queue after) {
    before.ifPresent(this::checkAccess);
    if (before.equals(Optional.of(after))) {
      return;
    }
    before.ifPresentOrElse(this::checkManage, () -> checkCreate(after.name()));
    boolean changesOwner = !before.map(Queue::owner).orElse(context.owner()).equals(after.owner());
    if (changesOwner && !context.permissions().allows(Action.OPERATE)) {
      throw forbidden("changing the owner of a queue requires the operator role");
    }
    checkManage(after);
  }

  /** Returns whether a queue may be changed or deleted. */
  boolean mayManage(Queue queue) {
    if (context.permissions().allows(Action.OPERATE)) {
      return true;
    }
    return queue.webhook().isPresent()
        ? mayManageWebhook(queue)
        : context.owner().equals(queue.owner())
            && queue.topics().stream().allMatch(topic -> allowsTopic(queue, topic));
  }

  /** Throws {@code FORBIDDEN} unless {@link #mayManage} is true. */
  void checkManage(Queue queue) {
    if (mayManage(queue)) {
      return;
    }
    if (queue.webhook().isPresent()) {
      throw webhookForbidden(queue.name());
    }
    throw forbidden(
        context.owner().equals(queue.owner())
            ? "missing permission: consume all topics of queue " + queue.name()
            : "changing queue %s or its topics requires the operator role or ownership"
                .formatted(queue.name()));
  }

  /** A webhook is managed by all principals whose grants cover it. */
  private boolean mayManageWebhook(Queue queue) {
    var consumer = new AuthorizationContext(context.permissions(), Action.CONSUME);
    GroupAuthorization managing = in(Action.MANAGE_WEBHOOK, queue);
    return managing.isAllowed()
        && managing.allowsTopics(queue.topics())
        && queue.topics().stream().allMatch(topic -> consumer.allowsTopic(cluster.name(), topic));
  }

  /** Returns whether the principal may see what a queue's events contain, whatever the action. */
  boolean mayRead(Queue queue, String topic) {
    return in(Action.CONSUME, queue).allowsTopic(topic)
        || (queue.webhook().isPresent() && mayManageWebhook(queue));
  }

  boolean allowsTopic(Queue queue, String topic) {
    return GroupAuthorization.of(context, cluster, queue).allowsTopic(topic);
  }

  private GroupAuthorization in(Action action, Queue queue) {
    return GroupAuthorization.of(
        new AuthorizationContext(context.permissions(), action), cluster, queue);
  }

  private boolean mayCreateWebhook(String name) {
    var managing = new AuthorizationContext(context.permissions(), Action.MANAGE_WEBHOOK);
    return new GroupAuthorization(managing, cluster, name, Optional::empty).isAllowed();
  }

  private static ServiceException webhookForbidden(String name) {
    return forbidden(
        ("managing webhook %1$s requires the operator role, or the grants webhook:TOPIC@%1$s"
                + " and consume:TOPIC for each of its topics")
            .formatted(ServiceError.abbreviate(name)));
  }

  private static ServiceException forbidden(String detail) {
    return new ServiceException(ErrorCode.FORBIDDEN, detail);
  }
}
