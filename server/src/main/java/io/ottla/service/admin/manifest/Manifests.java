package io.ottla.service.admin.manifest;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.runtime.Deployment;
import io.ottla.platform.result.Consent;
import io.ottla.platform.result.Consequence;
import io.ottla.platform.result.Consequence.Kind;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.Plan;
import io.ottla.platform.result.Preflight;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.security.audit.AuditedOperation;
import io.ottla.security.audit.OperationType;
import io.ottla.security.authorization.Permissions;
import io.ottla.service.admin.Topics;
import io.ottla.service.admin.manifest.ManifestPlanner.Step;
import io.ottla.service.admin.schema.Schemas;
import io.ottla.service.queue.Queues;
import io.ottla.service.resource.ManifestFields;
import io.ottla.service.resource.ResourceChange;
import io.ottla.service.schedule.Schedules;
import io.ottla.service.webhook.Webhooks;
import io.ottla.service.webhook.incoming.IncomingWebhooks;
import io.ottla.state.metadata.ClusterIdentity;
import io.ottla.state.metadata.ClusterView;
import io.ottla.state.metadata.IncomingWebhook;
import io.ottla.state.metadata.Queue;
import io.ottla.state.metadata.Schedule;
import io.ottla.state.metadata.Topic;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Applies and exports manifests on behalf of an operator. Thread-safe.
 *
 * <p>Invariants: no resource is changed until the entire manifest is valid. No resource is deleted.
 * Applying an export to its own cluster, or applying a manifest again, changes nothing. Concurrent
 * requests that apply the same manifest all succeed.
 */
public final class Manifests {
  /**
   * The errors of a creation whose resource another request has created since the plan was made.
   */
  private static final Set<ErrorCode> CONFLICTS =
      Set.of(
          ErrorCode.TOPIC_EXISTS,
          ErrorCode.QUEUE_EXISTS,
          ErrorCode.INCOMING_WEBHOOK_EXISTS,
          ErrorCode.SCHEDULE_EXISTS);

  /** Keeps a write with the largest definitions below the size of a journal entry. */
  private static final int QUEUES_PER_WRITE = 50;

  private final Deployment deployment;
  private final Topics topics;
  private final Queues queues;
  private final Webhooks webhooks;
  private final IncomingWebhooks incomingWebhooks;
  private final Schedules schedules;
  private final Permissions permissions;

  public Manifests(
      Deployment deployment,
      Topics topics,
      Queues queues,
      Webhooks webhooks,
      IncomingWebhooks incomingWebhooks,
      Schedules schedules,
      Permissions permissions) {
    this.deployment = deployment;
    this.topics = topics;
    this.queues = queues;
    this.webhooks = webhooks;
    this.incomingWebhooks = incomingWebhooks;
    this.schedules = schedules;
    this.permissions = permissions;
  }

  /** The changes that {@link #apply} would make if it were forced, and their consequences. */
  public record DryRun(List<ResourceChange> changes, Plan plan) {}

  /** Validates a manifest, and changes nothing. */
  public DryRun dryRun(Optional<String> cluster, Manifest manifest) {
    List<Step> steps =
        deployment
            .creator()
            .preview(cluster)
            .map(view -> planAgainst(Optional.empty(), view, manifest, Consent.DRY_RUN))
            .orElseGet(() -> planForExistingCluster(cluster, manifest, Consent.DRY_RUN));
    return new DryRun(
        steps.stream().map(Step::change).toList(), preflightOf(cluster, steps).plan());
  }

  /**
   * Creates and updates the declared resources, and blocks until they are usable. Creates the
   * cluster {@code main} if no cluster exists.
   *
   * @return the changes
   * @throws ServiceException its message says so if some changes may have been made
   */
  public List<ResourceChange> apply(Optional<String> cluster, Manifest manifest, Consent consent) {
    Optional<ClusterView> preview = deployment.creator().preview(cluster);
    if (preview.isPresent()
        && planAgainst(Optional.empty(), preview.get(), manifest, consent).isEmpty()) {
      return List.of();
    }
    List<ResourceChange> changes = new ArrayList<>();
    while (true) {
      deployment.creator().ensureCluster(cluster);
      // A confirmation is for all steps together.
      List<Step> steps =
          planForExistingCluster(
              cluster, manifest, consent instanceof Consent.Confirmed ? Consent.FORCE : consent);
      requireConsent(cluster, steps, consent);
      List<ResourceChange> made = run(cluster, steps);
      changes.addAll(made);
      if (made.size() == steps.size()) {
        return changes;
      }
      // Other requests have created some of the resources, possibly with other settings.
    }
  }

  private List<Step> planForExistingCluster(
      Optional<String> name, Manifest manifest, Consent consent) {
    ServingCluster cluster = currentCluster(name);
    if (name.isEmpty()) {
      // Requests without a cluster name must reach the topics of the manifest.
      for (Manifest.TopicEntry entry : manifest.topics()) {
        String topic = entry.request().name();
        entry.location().check(() -> deployment.topicClaimer().requireReachable(cluster, topic));
      }
      var read =
          manifest.queues().stream().flatMap(queue -> queue.topics().orElse(List.of()).stream());
      var written =
          Stream.concat(
              manifest.incomingWebhooks().stream().flatMap(in -> in.update().topic().stream()),
              manifest.schedules().stream().flatMap(entry -> entry.update().topic().stream()));
      deployment.requireSameTopics(name, cluster, Stream.concat(read, written));
    }
    return planAgainst(Optional.of(cluster), cluster.view(), manifest, consent);
  }

  private List<Step> planAgainst(
      Optional<ServingCluster> cluster, ClusterView view, Manifest manifest, Consent consent) {
    var schemas = new SchemaSteps(new Schemas(deployment, permissions), permissions, view);
    List<Step> first = schemas.plan(manifest.schemas());
    var planner =
        new ManifestPlanner(
            new ManifestPlanner.Resources(topics, queues, webhooks, incomingWebhooks, schedules),
            cluster,
            schemas.view(),
            deployment.isDev());
    return Stream.concat(first.stream(), planner.plan(manifest, consent).stream()).toList();
  }

  /** Resolves a cluster whose view is current, because a stale one could hide a difference. */
  private ServingCluster currentCluster(Optional<String> name) {
    ServingCluster cluster = deployment.cluster(name);
    if (!cluster.awaitCurrentView()) {
      throw cluster.staleViewError().exception();
    }
    return cluster;
  }

  /** A rejection has the plan of all steps, and the line of the first that needs force. */
  private void requireConsent(Optional<String> cluster, List<Step> steps, Consent consent) {
    try {
      preflightOf(cluster, steps).require(consent);
    } catch (ServiceException e) {
      Step step =
          steps.stream()
              .filter(each -> preflightOf(cluster, List.of(each)).plan().needsForce())
              .findFirst()
              .orElseThrow(() -> e);
      ServiceError error =
          riskyFields(step)
              .findFirst()
              .filter(_ -> e.error().isInField("force") && e.error().plan().isPresent())
              .map(e.error()::inField)
              .orElse(e.error());
      throw step.location().locate(error).exception();
    }
  }

  private Preflight preflightOf(Optional<String> cluster, List<Step> steps) {
    ClusterView view =
        deployment.creator().preview(cluster).orElseGet(() -> deployment.cluster(cluster).view());
    var preflight = new Preflight(view.identity().map(ClusterIdentity::name), "apply the manifest");
    for (Step step : steps) {
      step.preflight().ifPresent(preflight::include);
      riskyFields(step)
          .forEach(field -> {
            String message =
                "Changing %s of %s %s can delete data."
                    .formatted(field, step.change().kind(), step.change().name());
            preflight.with(Consequence.of(Kind.RISKY_SETTING, message).guarded());
          });
    }
    return preflight;
  }

  private static Stream<String> riskyFields(Step step) {
    return step.change().fields().stream()
        .filter(ResourceChange.FieldChange::canLoseData)
        .map(ResourceChange.FieldChange::name);
  }

  /**
   * Runs the steps, and returns their changes. Skips those that fail with one of {@link
   * #CONFLICTS}.
   */
  private List<ResourceChange> run(Optional<String> cluster, List<Step> steps) {
    List<ResourceChange> changes = new ArrayList<>();
    int next = 0;
    while (next < steps.size()) {
      List<Queue> newQueues =
          steps.subList(next, steps.size()).stream()
              .limit(QUEUES_PER_WRITE)
              .takeWhile(step -> step.newQueue().isPresent())
              .flatMap(step -> step.newQueue().stream())
              .toList();
      List<Step> batch = steps.subList(next, next + Math.max(1, newQueues.size()));
      next += batch.size();
      Step running = batch.getFirst();
      try {
        boolean isDone =
            batch.size() > 1 && queues.tryCreateAll(deployment.cluster(cluster), newQueues);
        for (Step step : batch) {
          running = step;
          if (isDone || tryRun(step)) {
            changes.add(step.change());
          }
        }
      } catch (ServiceException e) {
        String progress =
            "stopped after %s of %s changes (apply the manifest again to finish)"
                .formatted(changes.size(), steps.size());
        throw running.location().locate(e.error().withContext(progress)).exception();
      }
    }
    return changes;
  }

  private static boolean tryRun(Step step) {
    try {
      step.action().run();
      return true;
    } catch (ServiceException e) {
      if (CONFLICTS.contains(e.code())) {
        return false;
      }
      throw e;
    }
  }

  /** The fields of each resource of a cluster. All but the schemas are sorted by name. */
  public record Export(
      @JsonInclude(JsonInclude.Include.NON_EMPTY) List<Map<String, Object>> schemas,
      List<Map<String, Object>> topics,
      List<Map<String, Object>> queues,
      List<Map<String, Object>> webhooks,
      @JsonInclude(JsonInclude.Include.NON_EMPTY) List<Map<String, Object>> incomingWebhooks,
      @JsonInclude(JsonInclude.Include.NON_EMPTY) List<Map<String, Object>> schedules) {}

  /**
   * Exports one snapshot of a cluster's metadata, without internal topics.
   *
   * @param withUrls whether to include the URLs of webhooks
   * @param withSecrets whether to include their signing secrets and custom headers
   */
  public Export export(Optional<String> cluster, boolean withUrls, boolean withSecrets) {
    var audit =
        AuditedOperation.begin(OperationType.MANIFEST_EXPORT, "")
            .in(cluster)
            .with("with_urls", withUrls)
            .with("with_secrets", withSecrets);
    if (!withUrls && !withSecrets) {
      audit.cancel();
    }
    return audit.call(() -> {
      ClusterView view =
          deployment.creator().preview(cluster).orElseGet(() -> currentCluster(cluster).view());
      audit.in(view.identity().map(ClusterIdentity::name));
      return export(view, withUrls, withSecrets);
    });
  }

  private static Export export(ClusterView view, boolean withUrls, boolean withSecrets) {
    var export =
        new Export(
            SchemaSteps.export(view.schemas()),
            new ArrayList<>(),
            new ArrayList<>(),
            new ArrayList<>(),
            new ArrayList<>(),
            new ArrayList<>());
    for (Topic topic : view.topics()) {
      if (!topic.internal()) {
        export
            .topics()
            .add(
                named(
                    topic.name(), ManifestFields.forCreation(topic.partitions(), topic.config())));
      }
    }
    for (Queue queue : view.queues()) {
      // A queue remains subscribed to a deleted topic, but cannot be created with one.
      var topics = queue.topics().stream().filter(name -> view.topic(name).isPresent()).toList();
      var settings = queue.settings().withDelivery(queue.settings().delivery().forTopics(topics));
      var entry = named(queue.name(), ManifestFields.forCreation(queue.with(settings)));
      entry.put("topics", topics);
      if (!withUrls) {
        entry.remove(ManifestFields.URL);
      }
      if (!withSecrets) {
        entry.remove(ManifestFields.SECRET);
        entry.remove(ManifestFields.HEADERS);
      }
      var list = queue.webhook().isPresent() ? export.webhooks() : export.queues();
      list.add(entry);
    }
    for (IncomingWebhook webhook : view.incomingWebhooks()) {
      Map<String, Object> entry = named(webhook.name(), ManifestFields.all(webhook));
      if (!withSecrets) {
        entry.remove(ManifestFields.SECRET);
      }
      export.incomingWebhooks().add(entry);
    }
    for (Schedule schedule : view.schedules().values()) {
      export.schedules().add(named(schedule.name(), ManifestFields.forCreation(schedule)));
    }
    return export;
  }

  private static Map<String, Object> named(String name, Map<String, Object> fields) {
    var entry = new LinkedHashMap<>(fields);
    entry.putFirst("name", name);
    return entry;
  }
}
