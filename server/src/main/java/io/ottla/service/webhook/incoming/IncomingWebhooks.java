package io.ottla.service.webhook.incoming;

import static io.ottla.security.authorization.Action.DESCRIBE;

import io.ottla.cluster.api.AuthorizationContext;
import io.ottla.cluster.api.AuthorizedTopicResolver;
import io.ottla.cluster.api.FeatureLevel;
import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicResolver;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.security.audit.AuditedOperation;
import io.ottla.security.audit.OperationType;
import io.ottla.security.authorization.Permissions;
import io.ottla.service.resource.ResourceChange;
import io.ottla.state.metadata.ClusterView;
import io.ottla.state.metadata.IncomingWebhook;
import io.ottla.state.metadata.MetadataCommand;
import io.ottla.state.metadata.MetadataResult;
import io.ottla.state.metadata.Names;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Looks up, creates, alters and deletes incoming webhooks. The protocol handler must require the
 * operator role for changes. Calls block. Thread-safe.
 */
public final class IncomingWebhooks {
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  private final TopicResolver resolver;
  private final InstantSource clock;
  private final RequestStatistics statistics;

  /** A webhook and the cluster that it belongs to. */
  public record WebhookRef(ServingCluster cluster, IncomingWebhook webhook) {}

  /**
   * Creates the service.
   *
   * @param clock the wall clock
   */
  public IncomingWebhooks(TopicResolver resolver, InstantSource clock) {
    this.resolver = resolver;
    this.clock = clock;
    this.statistics = new RequestStatistics(resolver, clock);
  }

  public RequestStatistics statistics() {
    return statistics;
  }

  /** Returns the clock against which timestamps and secrets expire. */
  public InstantSource clock() {
    return clock;
  }

  /** Lists the webhooks whose topics the principal may describe, in one cluster or in all. */
  public List<WebhookRef> list(Permissions permissions, Optional<String> clusterName) {
    var authorized =
        new AuthorizedTopicResolver(resolver, new AuthorizationContext(permissions, DESCRIBE));
    List<ServingCluster> clusters =
        clusterName.isEmpty() ? authorized.clusters() : List.of(authorized.cluster(clusterName));
    return clusters.stream()
        .flatMap(IncomingWebhooks::webhooksOf)
        .filter(ref -> isVisible(permissions, ref))
        .toList();
  }

  private static Stream<WebhookRef> webhooksOf(ServingCluster cluster) {
    return cluster.view().incomingWebhooks().stream()
        .map(webhook -> new WebhookRef(cluster, webhook));
  }

  private static boolean isVisible(Permissions permissions, WebhookRef ref) {
    return new AuthorizationContext(permissions, DESCRIBE)
        .allowsTopic(ref.cluster().name(), ref.webhook().topic());
  }

  /**
   * Finds a webhook in the named cluster, or else in the default cluster. One whose topic the
   * principal may not describe is reported as missing. No error names a cluster or a topic, because
   * anonymous senders receive them.
   */
  public WebhookRef find(Permissions permissions, Optional<String> clusterName, String name) {
    var authorized =
        new AuthorizedTopicResolver(resolver, new AuthorizationContext(permissions, DESCRIBE));
    ServingCluster cluster;
    try {
      cluster = authorized.cluster(clusterName);
    } catch (ServiceException e) {
      throw e.code().retriable() || e.code() == ErrorCode.CLUSTER_DAMAGED
          ? notReady()
          : notFound(name);
    }
    Function<ClusterView, Optional<WebhookRef>> lookup =
        view ->
            view.incomingWebhook(name)
                .map(webhook -> new WebhookRef(cluster, webhook))
                .filter(ref -> isVisible(permissions, ref));
    if (!cluster.canResolve(view -> lookup.apply(view).isPresent())) {
      throw notReady();
    }
    return lookup.apply(cluster.view()).orElseThrow(() -> notFound(name));
  }

  /**
   * Returns a webhook's definition after a read barrier. A cached one may have a revoked secret,
   * because a node that is cut off from the metadata leader can still publish. Waits a few seconds
   * for an election, and then fails with {@code NO_LEADER}.
   */
  public static WebhookRef confirm(WebhookRef cached) {
    ServingCluster cluster = cached.cluster();
    String name = cached.webhook().name();
    return LeaderRetry.call(
        cluster,
        () -> {
          if (!cluster.awaitCurrentView()) {
            throw new ServiceException(
                ErrorCode.NO_LEADER, "this node cannot confirm that the secret is still valid");
          }
          return new WebhookRef(
              cluster, cluster.view().incomingWebhook(name).orElseThrow(() -> notFound(name)));
        });
  }

  /** Validates and returns the new or updated webhook that a view would have. Changes nothing. */
  public IncomingWebhook preview(
      ClusterView view, int featureLevel, String name, IncomingWebhookUpdate update) {
    Optional<IncomingWebhook> before = view.incomingWebhook(name);
    IncomingWebhook after =
        before.isPresent()
            ? update.applyTo(before.get(), clock.millis())
            : update.create(name, clock.millis());
    if (after.isBodyHashChosen() && featureLevel < FeatureLevel.V2_0) {
      throw ServiceError.of(
              ErrorCode.INVALID_FEATURE_LEVEL,
              "id_from body:sha256 merges different events with equal bodies, and with this"
                  + " verification requires feature level 2: remove it, or run ottla feature"
                  + " upgrade")
          .inField("id_from")
          .exception();
    }
    String topic = after.topic();
    if (Names.isInternal(topic)) {
      throw ServiceError.of(ErrorCode.INTERNAL_TOPIC, "topic " + topic + " cannot be written to")
          .inField("topic")
          .exception();
    }
    // A secret can be revoked even while the topic is deleted.
    boolean isUnchanged = before.isPresent() && before.get().topic().equals(topic);
    if (!isUnchanged && view.topic(topic).isEmpty()) {
      throw ServiceError.of(
              ErrorCode.TOPIC_NOT_FOUND,
              "topic " + ServiceError.abbreviate(topic) + " does not exist")
          .inField("topic")
          .exception();
    }
    return after;
  }

  /**
   * Creates a webhook in the named cluster, or else in the default cluster. The update must have a
   * topic.
   */
  public WebhookRef create(
      Optional<String> clusterName, String name, IncomingWebhookUpdate update) {
    var audit = AuditedOperation.begin(OperationType.INCOMING_WEBHOOK_CREATE, name).in(clusterName);
    return audit.call(() -> {
      Optional<String> resolvedName = Optional.of(resolver.cluster(clusterName).name());
      ServingCluster cluster = resolver.topic(resolvedName, update.topic().orElseThrow()).cluster();
      audit.in(cluster.name());
      resolver.requireSameTopics(clusterName, cluster, update.topic().stream());
      while (true) {
        ClusterView view = cluster.view();
        if (view.incomingWebhook(name).isPresent()) {
          throw new ServiceException(
              ErrorCode.INCOMING_WEBHOOK_EXISTS, "incoming webhook " + name + " already exists");
        }
        IncomingWebhook webhook = preview(view, cluster.featureLevel(), name, update);
        if (tryStore(cluster, view, webhook, audit)) {
          return new WebhookRef(cluster, webhook);
        }
      }
    });
  }

  /**
   * Updates a webhook. After a concurrent change, the update is applied to the new definition.
   *
   * @param clusterName the cluster that the request names
   */
  public WebhookRef alter(
      Optional<String> clusterName,
      ServingCluster cluster,
      String name,
      IncomingWebhookUpdate update) {
    var audit =
        AuditedOperation.begin(OperationType.INCOMING_WEBHOOK_ALTER, name).in(cluster.name());
    return audit.call(() -> {
      while (true) {
        ClusterView view = cluster.view();
        String topic = view.incomingWebhook(name).orElseThrow(() -> notFound(name)).topic();
        var added = update.topic().filter(other -> !other.equals(topic)).stream();
        resolver.requireSameTopics(clusterName, cluster, added);
        IncomingWebhook webhook = preview(view, cluster.featureLevel(), name, update);
        if (tryStore(cluster, view, webhook, audit)) {
          return new WebhookRef(cluster, webhook);
        }
      }
    });
  }

  /** Deletes a webhook if it exists. Its topic is not affected. */
  public void delete(ServingCluster cluster, String name) {
    var audit =
        AuditedOperation.begin(OperationType.INCOMING_WEBHOOK_DELETE, name).in(cluster.name());
    audit.run(() -> {
      while (!compareAndSet(cluster, cluster.view(), name, Optional.empty())) {
        // The webhook was changed concurrently.
      }
    });
  }

  /**
   * Adds the changes to the audit entry, and stores the webhook unless it has changed since {@code
   * view}.
   */
  private static boolean tryStore(
      ServingCluster cluster, ClusterView view, IncomingWebhook webhook, AuditedOperation audit) {
    Optional<IncomingWebhook> before = view.incomingWebhook(webhook.name());
    ResourceChange.ofIncomingWebhook(before, webhook).newValues().forEach(audit::with);
    long previousExpiresAtMs = webhook.secrets().previousExpiresAtMs();
    if (before.isPresent() && before.get().secrets().previousExpiresAtMs() != previousExpiresAtMs) {
      audit.with("previous_secret_expires_at_ms", previousExpiresAtMs);
    }
    return compareAndSet(cluster, view, webhook.name(), Optional.of(webhook));
  }

  /** Replaces a webhook, unless it has changed since {@code view}. */
  private static boolean compareAndSet(
      ServingCluster cluster,
      ClusterView view,
      String name,
      Optional<IncomingWebhook> replacement) {
    var command =
        new MetadataCommand.ReplaceIncomingWebhook(name, view.incomingWebhook(name), replacement);
    MetadataResult result = cluster.submit(command, TIMEOUT);
    if (!(result instanceof MetadataResult.IncomingWebhookReplaced(boolean succeeded))) {
      throw notReady();
    }
    return succeeded;
  }

  private static ServiceException notReady() {
    return new ServiceException(ErrorCode.NOT_READY, "the cluster's metadata is not available");
  }

  private static ServiceException notFound(String name) {
    return new ServiceException(
        ErrorCode.INCOMING_WEBHOOK_NOT_FOUND,
        "incoming webhook " + ServiceError.abbreviate(name) + " does not exist");
  }
}
