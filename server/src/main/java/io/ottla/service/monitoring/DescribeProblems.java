package io.ottla.service.monitoring;

import io.ottla.cluster.api.AuthorizationContext;
import io.ottla.cluster.api.FeatureLevel;
import io.ottla.cluster.api.TopicResolver;
import io.ottla.cluster.node.membership.Nodes;
import io.ottla.cluster.runtime.Deployment;
import io.ottla.cluster.runtime.OfflineCluster.OfflineState;
import io.ottla.cluster.runtime.cluster.Cluster;
import io.ottla.platform.result.ServiceException;
import io.ottla.platform.result.ServiceResult;
import io.ottla.security.authorization.Action;
import io.ottla.service.admin.backup.Backups;
import io.ottla.service.coordinator.GroupAuthorization;
import io.ottla.service.monitoring.HealthProblem.Resource;
import io.ottla.service.monitoring.HealthProblem.ResourceType;
import io.ottla.service.monitoring.NodeChecks.GroupDelay;
import io.ottla.service.monitoring.NodeChecks.NodeReport;
import io.ottla.service.queue.Queues;
import io.ottla.service.queue.ServedQueue;
import io.ottla.service.schedule.Schedules;
import io.ottla.service.schedule.Schedules.ScheduleRef;
import io.ottla.service.webhook.Webhooks;
import io.ottla.service.webhook.incoming.RequestStatistics;
import io.ottla.service.webhook.incoming.RequestSummary;
import io.ottla.state.metadata.IncomingWebhook;
import io.ottla.state.transaction.ScheduleProgress;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.BinaryOperator;

/**
 * Lists the current problems of a deployment for one principal. Thread-safe.
 *
 * <h2>Invariants</h2>
 *
 * <ul>
 *   <li>Every problem belongs to a resource that the principal may describe.
 *   <li>A check that fails is reported as {@link ProblemKind#NOT_CHECKED}, and does not fail the
 *       others. An empty list therefore means that everything was checked.
 *   <li>Whatever only one node knows is asked of that node, so that nodes which reach each other
 *       return the same list.
 *   <li>No check reads events. Queues are queried in batches, and only running erasures cost calls
 *       to other nodes for each topic.
 * </ul>
 */
public final class DescribeProblems {
  /** The maximum number of problems in a {@link ProblemList}. */
  public static final int MAX_LISTED = 100;

  private static final Duration REJECTION_PERIOD = Duration.ofHours(1);

  private final Deployment deployment;
  private final TopicResolver resolver;
  private final AuthorizationContext authorization;
  private final NodeChecks nodeChecks;
  private final Backups backups;
  private final Webhooks webhooks;
  private final RequestStatistics incomingRequests;
  private final Schedules schedules;

  /**
   * The most urgent problems, in that order. Immutable.
   *
   * @param total the number of problems that were found, including those that are not listed
   */
  public record ProblemList(List<HealthProblem> problems, int total) {
    static ProblemList of(List<HealthProblem> all) {
      return new ProblemList(all.stream().limit(MAX_LISTED).toList(), all.size());
    }
  }

  /** Creates the service for one principal, whose permissions are enforced by the resolver. */
  public DescribeProblems(
      Deployment deployment,
      TopicResolver resolver,
      NodeChecks nodeChecks,
      Backups backups,
      Webhooks webhooks,
      RequestStatistics incomingRequests,
      Schedules schedules) {
    this.deployment = deployment;
    this.resolver = resolver;
    this.authorization = resolver.authorization();
    this.nodeChecks = nodeChecks;
    this.backups = backups;
    this.webhooks = webhooks;
    this.incomingRequests = incomingRequests;
    this.schedules = schedules;
  }

  /**
   * Checks the selected resources, and blocks for the other nodes. Fails only if the scope names a
   * cluster that cannot be found or described.
   *
   * @param securityWarnings what is insecure about this server's configuration
   */
  public ProblemList list(ProblemScope scope, List<String> securityWarnings) {
    return ProblemList.of(findAll(scope, securityWarnings));
  }

  /** Like {@link #list}, but without a limit on the number of problems. */
  public List<HealthProblem> findAll(ProblemScope scope, List<String> securityWarnings) {
    if (scope.cluster().isPresent()) {
      resolver.cluster(scope.cluster());
    }
    Map<Integer, NodeReport> reports = nodeChecks.checkAllNodes(scope);
    List<HealthProblem> problems = new ArrayList<>();
    deployment.nodes().ifPresent(nodes -> problems.addAll(nodeProblems(nodes, reports.keySet())));
    if (reports.values().stream().anyMatch(NodeReport::isTruncated)) {
      problems.add(notChecked("A node has more problems than it can report."));
    }
    if (scope.cluster().isEmpty() && hasDamagedCluster()) {
      problems.add(notChecked("A cluster is offline, and could not be checked."));
    }
    if (authorization.isUnlimited()) {
      problems.addAll(overdueBackupErasures());
      missingGuarantees().ifPresent(problems::add);
      if (!authorization.permissions().allowsInAllGroups(Action.DESCRIBE)) {
        problems.add(
            notChecked("The groups, queues and webhooks of other owners were not checked.")
                .withRemedy("To monitor them, use a token with the grant describe:*@*."));
      }
      reports.values().forEach(report -> problems.addAll(report.privilegedProblems()));
      securityWarnings.forEach(
          text -> problems.add(HealthProblem.of(ProblemKind.INSECURE, Resource.DEPLOYMENT, text)));
    } else {
      reports.forEach((id, report) -> notReady(id, report).ifPresent(problems::add));
    }
    for (Cluster cluster : deployment.onlineClusters()) {
      if (scope.cluster().orElse(cluster.name()).equals(cluster.name())
          && authorization.allowsCluster(cluster.name())
          && !deployment.creator().isPending(cluster)) {
        problems.addAll(check(cluster, scope, reports.values()));
      }
    }
    return select(problems, scope);
  }

  /**
   * Merges the reports of each problem, and keeps those in the scope. A failed check may have
   * hidden a problem of the selected resources, so it is kept too.
   */
  static List<HealthProblem> select(List<HealthProblem> problems, ProblemScope scope) {
    Map<HealthProblem, HealthProblem> selected = new TreeMap<>(HealthProblem.BY_URGENCY);
    for (HealthProblem problem : problems) {
      if (problem.kind() == ProblemKind.NOT_CHECKED || scope.includes(problem.resource())) {
        selected.merge(problem, problem, HealthProblem::earlier);
      }
    }
    return List.copyOf(selected.values());
  }

  private Optional<HealthProblem> missingGuarantees() {
    if (deployment.featureLevel() != FeatureLevel.V1_0) {
      return Optional.empty();
    }
    String summary =
        "The feature level is 1, so event ids and idempotency keys are kept in memory, by default"
            + " for as little as two minutes, and their rate is limited. Dead letters can be"
            + " evicted and expire with their events, a new filter does not apply to waiting jobs,"
            + " a webhook's filter skips events that lack a field, queues cannot resend a range,"
            + " and a resend or retry can revive a cancelled job. Nodes of version 1.0 also delete"
            + " waiting jobs, and skip filter errors.";
    return Optional.of(
        HealthProblem.of(ProblemKind.FEATURE_LEVEL_LOW, Resource.DEPLOYMENT, summary)
            .withCommand("feature list")
            .withCommand("feature upgrade"));
  }

  private boolean hasDamagedCluster() {
    return deployment.offlineClusters().stream()
        .anyMatch(cluster -> cluster.state() == OfflineState.DAMAGED);
  }

  /** Reports that a node is not ready without the reasons, which may name any resource. */
  private static Optional<HealthProblem> notReady(int node, NodeReport report) {
    return report.privilegedProblems().stream()
        .filter(problem -> problem.kind() == ProblemKind.NODE_NOT_READY)
        .findAny()
        .map(problem ->
            HealthProblem.of(
                problem.kind(), problem.resource(), "Node %s is not ready.".formatted(node)));
  }

  /** The bucket also has the backups of clusters that no longer exist. */
  private List<HealthProblem> overdueBackupErasures() {
    return backups.overdueErasures().entrySet().stream()
        .filter(Map.Entry::getValue)
        .map(overdue -> ClusterChecks.overdueBackupErasure(overdue.getKey()))
        .toList();
  }

  private static HealthProblem notChecked(String summary) {
    return HealthProblem.of(ProblemKind.NOT_CHECKED, Resource.DEPLOYMENT, summary);
  }

  private List<HealthProblem> nodeProblems(Nodes nodes, Set<Integer> responders) {
    List<HealthProblem> problems = new ArrayList<>();
    if (!nodes.quorum().isControllerReachable()) {
      String summary = "There is no controller, so administration is unavailable.";
      problems.add(
          HealthProblem.of(ProblemKind.NO_CONTROLLER, Resource.DEPLOYMENT, summary)
              .withCommand("node list"));
    }
    List<Integer> missing =
        nodes.members().ids().stream().filter(id -> !responders.contains(id)).toList();
    for (int id : missing) {
      String summary = "Node %s does not respond.".formatted(id);
      problems.add(
          HealthProblem.of(ProblemKind.NODE_UNREACHABLE, Resource.ofNode(id), summary)
              .withSince(
                  nodes.members().timeSinceStatus(id).map(deployment.clock().instant()::minus))
              .withCommand("node list"));
    }
    if (!missing.isEmpty()) {
      problems.add(notChecked("What only an unreachable node knows could not be checked."));
    }
    return problems;
  }

  private List<HealthProblem> check(
      Cluster cluster, ProblemScope scope, Collection<NodeReport> reports) {
    String name = cluster.name();
    List<HealthProblem> reported =
        reports.stream()
            .flatMap(report -> report.problems().stream())
            .filter(problem -> problem.resource().equals(Resource.ofCluster(name)))
            .toList();
    List<HealthProblem> problems = new ArrayList<>();
    if (scope.covers(ResourceType.CLUSTER, name) || scope.covers(ResourceType.BACKUP, name)) {
      problems.addAll(ClusterChecks.check(cluster, reported));
    } else {
      problems.addAll(reported);
    }
    if (scope.covers(ResourceType.GROUP, name)) {
      problems.addAll(groupProblems(cluster, reports));
    }
    if (scope.covers(ResourceType.TOPIC, name)) {
      problems.addAll(TopicChecks.check(cluster, scope, resolver));
    }
    if (scope.covers(ResourceType.INCOMING_WEBHOOK, name)) {
      problems.addAll(incomingWebhookProblems(cluster));
    }
    if (scope.covers(ResourceType.SCHEDULE, name)) {
      problems.addAll(scheduleProblems(cluster, scope));
    }
    if (scope.covers(ResourceType.QUEUE, name) || scope.covers(ResourceType.WEBHOOK, name)) {
      List<ServedQueue> queues =
          new Queues(resolver)
              .listCached(cluster).stream()
                  .filter(queue -> scope.includes(QueueChecks.resourceOf(queue)))
                  .toList();
      problems.addAll(
          QueueChecks.check(cluster, queues, webhooks, new Queues(resolver)::readableView));
    }
    return problems;
  }

  /** Returns one problem per group: the most urgent among its visible topics. */
  private List<HealthProblem> groupProblems(Cluster cluster, Collection<NodeReport> reports) {
    Map<String, GroupDelay> byGroup = new HashMap<>();
    reports.stream()
        .flatMap(report -> report.groups().stream())
        .filter(delay -> delay.cluster().equals(cluster.name()))
        .filter(delay -> isVisible(cluster, delay))
        .forEach(delay ->
            byGroup.merge(delay.group(), delay, BinaryOperator.minBy(GroupDelay.BY_URGENCY)));
    List<HealthProblem> problems = new ArrayList<>();
    for (GroupDelay delay : byGroup.values()) {
      problems.add(
          HealthProblem.of(
                  delay.kind(),
                  Resource.of(ResourceType.GROUP, delay.cluster(), delay.group()),
                  "Consumer group \"%s\" %s.".formatted(delay.group(), delay.predicate()))
              .withSince(Optional.of(delay.since()))
              .withCommandOnResource("group describe"));
    }
    if (!ClusterChecks.hasAllLeaders(cluster)) {
      problems.add(HealthProblem.notChecked(cluster.name(), "consumer groups"));
    }
    return problems;
  }

  /** A missing coordinator is reported separately. */
  private boolean isVisible(Cluster cluster, GroupDelay delay) {
    var group = GroupAuthorization.of(authorization, cluster, delay.group());
    return ServiceResult.of(() -> group.allowsTopic(delay.topic())).toOptional().orElse(false);
  }

  private List<HealthProblem> scheduleProblems(Cluster cluster, ProblemScope scope) {
    List<ScheduleRef> selected =
        schedules.list(cluster).stream().filter(ref -> scope.includes(resourceOf(ref))).toList();
    if (!selected.isEmpty() && cluster.dataGroup(ScheduleProgress.GROUP).leader().isEmpty()) {
      return List.of(HealthProblem.notChecked(cluster.name(), "schedules"));
    }
    try {
      return schedules.describe(selected).stream()
          .filter(status -> status.error().isPresent())
          .map(status ->
              HealthProblem.of(
                      ProblemKind.SCHEDULE_FAILING,
                      resourceOf(status.ref()),
                      "Schedule \"%s\" cannot publish.".formatted(status.ref().schedule().name()))
                  .withSince(status.dueSince())
                  .withCommandOnResource("schedule describe"))
          .toList();
    } catch (ServiceException e) {
      return List.of(HealthProblem.notChecked(cluster.name(), "schedules"));
    }
  }

  private static Resource resourceOf(ScheduleRef ref) {
    return Resource.of(ResourceType.SCHEDULE, ref.cluster().name(), ref.schedule().name());
  }

  private List<HealthProblem> incomingWebhookProblems(Cluster cluster) {
    List<IncomingWebhook> visible =
        cluster.view().incomingWebhooks().stream()
            .filter(webhook -> authorization.allowsTopic(cluster.name(), webhook.topic()))
            .toList();
    Map<UUID, RequestSummary> requests =
        incomingRequests.onAllNodes(
            visible.stream().map(IncomingWebhook::id).toList(), /* maxRejections= */ 1);
    return visible.stream()
        .flatMap(webhook ->
            problemOf(cluster, webhook, requests.getOrDefault(webhook.id(), RequestSummary.EMPTY))
                .stream())
        .map(problem -> problem.withCommandOnResource("incoming-webhook describe"))
        .toList();
  }

  private static Optional<HealthProblem> problemOf(
      Cluster cluster, IncomingWebhook webhook, RequestSummary requests) {
    Resource resource = Resource.of(ResourceType.INCOMING_WEBHOOK, cluster.name(), webhook.name());
    String subject = "Incoming webhook \"%s\"".formatted(webhook.name());
    if (cluster.view().topic(webhook.topic()).isEmpty()) {
      return Optional.of(
          HealthProblem.of(ProblemKind.NO_TOPIC, resource, subject + " has no topic."));
    }
    long acceptedMs = requests.lastAcceptedAtMs();
    long earliestMs = Math.max(acceptedMs, cluster.clock().wallMs() - REJECTION_PERIOD.toMillis());
    if (requests.rejections().stream().noneMatch(rejection -> rejection.timeMs() > earliestMs)) {
      return Optional.empty();
    }
    return Optional.of(
        HealthProblem.of(
                ProblemKind.REJECTING_REQUESTS, resource, subject + " is rejecting requests.")
            .withSince(Optional.of(acceptedMs).filter(ms -> ms > 0).map(Instant::ofEpochMilli)));
  }
}
