package io.ottla.http.handler.metrics;

import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.node.membership.Build;
import io.ottla.cluster.node.membership.Nodes;
import io.ottla.cluster.node.membership.PlacementReport;
import io.ottla.cluster.node.placement.Topology;
import io.ottla.cluster.node.placement.WaitReason;
import io.ottla.content.filter.Filter.Verdict;
import io.ottla.http.json.KnownFields;
import io.ottla.http.routing.Request;
import io.ottla.http.routing.RequestHandler;
import io.ottla.http.routing.Route;
import io.ottla.http.wire.response.Reply;
import io.ottla.platform.metrics.TopicTraffic;
import io.ottla.platform.metrics.TopicTraffic.TrafficCounts;
import io.ottla.security.authorization.Action;
import io.ottla.security.authorization.Permissions;
import io.ottla.service.Services;
import io.ottla.service.admin.AdministerFeatures;
import io.ottla.service.monitoring.ClusterStats;
import io.ottla.service.monitoring.HealthProblem;
import io.ottla.service.monitoring.KafkaRequestMetrics;
import io.ottla.service.monitoring.ProblemScope;
import io.ottla.service.produce.ProduceMetrics;
import io.ottla.service.queue.ServedQueue;
import io.ottla.service.webhook.Webhooks;
import io.ottla.service.webhook.incoming.RequestSummary;
import io.ottla.state.datagroup.LeaderReplica;
import io.ottla.state.metadata.IncomingWebhook;
import io.ottla.state.metadata.SchemaValidation;
import io.ottla.state.metadata.Topic;
import io.ottla.state.schema.SchemaRegistry;
import io.ottla.state.schema.SubjectVersion;
import io.ottla.state.transaction.TransactionalId;
import io.prometheus.metrics.config.EscapingScheme;
import io.prometheus.metrics.expositionformats.ExpositionFormatWriter;
import io.prometheus.metrics.expositionformats.OpenMetricsTextFormatWriter;
import io.prometheus.metrics.expositionformats.PrometheusTextFormatWriter;
import io.prometheus.metrics.instrumentation.jvm.JvmBufferPoolMetrics;
import io.prometheus.metrics.instrumentation.jvm.JvmGarbageCollectorMetrics;
import io.prometheus.metrics.instrumentation.jvm.JvmMemoryMetrics;
import io.prometheus.metrics.instrumentation.jvm.JvmRuntimeInfoMetric;
import io.prometheus.metrics.instrumentation.jvm.JvmThreadsMetrics;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.InfoSnapshot;
import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Handles {@code GET /metrics}: returns metrics in the Prometheus text format, or in OpenMetrics
 * format if {@code Accept} requests it. Values are collected at scrape time. The {@code names}
 * parameter restricts the response to the listed metrics.
 */
public final class GetMetrics implements RequestHandler {
  private static final KnownFields FIELDS = KnownFields.of(Set.of("names"));
  private static final Duration PROBLEM_CHECK_TIMEOUT = Duration.ofSeconds(2);

  private final Services services;
  private final ServerCounts counts;
  private final ProblemMetrics problems;
  private final Map<UUID, QueueOutcomeTotals> outcomesByCluster = new ConcurrentHashMap<>();
  private final ExpositionFormatWriter textWriter = PrometheusTextFormatWriter.create();
  private final ExpositionFormatWriter openMetricsWriter = OpenMetricsTextFormatWriter.create();

  /** Initializes the process metrics lazily, on the first scrape. */
  private static final class ProcessMetricsHolder {
    private static final ProcessMetrics METRICS = new ProcessMetrics();
  }

  /**
   * Creates a handler.
   *
   * @param counts the counters of the HTTP server that runs it
   * @param securityWarnings what is insecure about this server's configuration
   */
  public GetMetrics(
      Services services, ServerCounts counts, Supplier<List<String>> securityWarnings) {
    this.services = services;
    this.counts = counts;
    this.problems =
        new ProblemMetrics(
            () -> findProblems(services, securityWarnings.get()), PROBLEM_CHECK_TIMEOUT);
  }

  /** A check asks all nodes, so a node leaves it to the controller if it can reach one. */
  private static List<HealthProblem> findProblems(Services services, List<String> warnings) {
    boolean isLeftToController =
        services
            .statsCollector()
            .nodes()
            .map(Nodes::quorum)
            .filter(quorum -> quorum.isControllerReachable() && !quorum.isController())
            .isPresent();
    return isLeftToController
        ? List.of()
        : services.describeProblems(Permissions.ALL).findAll(ProblemScope.ALL, warnings);
  }

  @Override
  public Reply handle(Request request) {
    Optional<Set<String>> names =
        request.fields(FIELDS).text("names").map(text -> Set.copyOf(List.of(text.split(",", -1))));
    ExpositionFormatWriter writer =
        openMetricsWriter.accepts(request.accept()) ? openMetricsWriter : textWriter;
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    try {
      writer.write(out, snapshots(names), EscapingScheme.UNDERSCORE_ESCAPING);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return Reply.bytes(writer.getContentType(), out.toByteArray());
  }

  private void addVersions(Scrape scrape) {
    AdministerFeatures.Features features = services.administerFeatures().describe();
    scrape.add(Metric.BUILD, 1, Build.CURRENT.version());
    scrape.add(Metric.FEATURE_LEVEL, features.level());
    scrape.add(Metric.AVAILABLE_FEATURE_LEVEL, features.availableLevel());
  }

  private void addCertificates(Scrape scrape) {
    counts
        .certificates()
        .forEach((audience, expiry) ->
            scrape.add(Metric.CERTIFICATE_EXPIRY, expiry.get().getEpochSecond(), audience));
  }

  private MetricSnapshots snapshots(Optional<Set<String>> names) {
    Scrape scrape = new Scrape();
    addVersions(scrape);
    scrape.add(Metric.READY, services.readiness().reasonsNotReady().isEmpty());
    scrape.add(Metric.SAFE_MODE, services.safeMode().isLocal());
    if (names.isEmpty() || names.get().contains(Metric.HEALTH_PROBLEMS.fullName())) {
      problems.addTo(scrape);
    }
    addCertificates(scrape);
    addRequests(scrape);
    BackupMetrics.add(scrape, services.backups());
    services.webhooks().statistics().ifPresent(senders -> addWebhookSenders(scrape, senders));
    if (names.isEmpty()
        || QueueMetrics.METRICS.stream().map(Metric::fullName).anyMatch(names.get()::contains)) {
      addQueues(scrape);
    }
    for (ServingCluster cluster : services.servedClusters()) {
      addSchemaVersions(scrape, cluster);
      addTransactions(scrape, cluster);
      addIncomingWebhooks(scrape, cluster);
      addSchemaViolations(scrape, cluster);
    }
    services
        .transactionCounts()
        .completed()
        .forEach((labels, count) ->
            scrape.add(Metric.TRANSACTIONS, count.sum(), labels.toArray(String[]::new)));
    scrape.set(Metric.TRANSACTION_TIME, services.transactionCounts().httpLatencyNanos());
    addKafka(scrape, services.kafkaMetrics());
    services.statsCollector().nodes().ifPresent(nodes -> addNodes(scrape, nodes));
    scrape.set(
        Metric.PUBLISH_TIME, services.produceEvents(Permissions.ALL).metrics().latencyNanos());
    scrape.set(Metric.OFFSET_COMMIT_TIME, services.commitOffsets(Permissions.ALL).latencyNanos());
    scrape.set(Metric.POLL_TIME, services.pollEvents(Permissions.ALL).latencyNanos());
    for (Verdict verdict : Verdict.values()) {
      scrape.add(
          Metric.FILTER_EVALUATIONS,
          services.filteredScans().evaluations(verdict),
          verdict.name().toLowerCase(Locale.ROOT));
    }
    scrape.set(Metric.FSYNC_TIME, services.statsCollector().journalFsyncTimes(), "journal");
    services
        .statsCollector()
        .fileFsyncTimes()
        .ifPresent(times -> scrape.set(Metric.FSYNC_TIME, times, "other"));
    addDeployment(scrape);
    MetricSnapshots.Builder builder = MetricSnapshots.builder();
    Stream.concat(scrape.snapshots().stream(), ProcessMetricsHolder.METRICS.snapshots().stream())
        .filter(metric -> names.isEmpty() || names.get().contains(exposedName(metric)))
        .forEach(builder::metricSnapshot);
    return builder.build();
  }

  private void addDeployment(Scrape scrape) {
    List<ClusterStats> clusters = services.statsCollector().clusters();
    DeploymentMetrics deployment =
        new DeploymentMetrics(clusters, scrape, services.safeMode().isLocal());
    services.statsCollector().segmentCache().ifPresent(deployment::addSegmentCache);
    deployment.collect();
    ProduceMetrics produce = services.produceEvents(Permissions.ALL).metrics();
    TopicTraffic reads = services.fetchEvents(Permissions.ALL).traffic();
    deployment.addTraffic(produce.traffic(), Metric.PUBLISHED_EVENTS, TrafficCounts::events);
    deployment.addTraffic(produce.traffic(), Metric.PUBLISHED_BYTES, TrafficCounts::bytes);
    deployment.addTraffic(produce.skipped().counts(), Metric.SKIPPED_EVENTS, TrafficCounts::events);
    deployment.addTraffic(reads, Metric.READ_EVENTS, TrafficCounts::events);
    deployment.addTraffic(reads, Metric.READ_BYTES, TrafficCounts::bytes);
  }

  /** Returns a metric's name as it appears in the response, including its suffix. */
  private static String exposedName(MetricSnapshot metric) {
    String name = metric.getMetadata().getPrometheusName();
    return switch (metric) {
      case CounterSnapshot _ -> name + "_total";
      case InfoSnapshot _ -> name + "_info";
      default -> name;
    };
  }

  private void addRequests(Scrape scrape) {
    counts
        .routed()
        .forEach((route, responses) ->
            responses
                .asMap()
                .forEach((status, count) ->
                    scrape.add(
                        Metric.REQUESTS,
                        count.sum(),
                        route.method(),
                        path(route),
                        status.toString())));
    counts
        .unrouted()
        .asMap()
        .forEach((status, count) ->
            scrape.add(Metric.REQUESTS, count.sum(), "none", "none", status.toString()));
    counts
        .problems()
        .asMap()
        .forEach((code, count) -> scrape.add(Metric.PROBLEMS, count.sum(), code));
    scrape.add(Metric.CONNECTIONS, counts.connections());
    scrape.add(Metric.STREAMS, counts.streams());
  }

  private void addSchemaViolations(Scrape scrape, ServingCluster cluster) {
    for (Topic topic : cluster.view().topics()) {
      if (topic.config().schemaValidation() != SchemaValidation.OFF) {
        long count = services.schemaRejections().onThisNode(topic.id()).count();
        scrape.add(Metric.SCHEMA_VIOLATIONS, count, cluster.name(), topic.name());
      }
    }
  }

  private void addIncomingWebhooks(Scrape scrape, ServingCluster cluster) {
    Metric metric = Metric.INCOMING_WEBHOOK_REQUESTS;
    for (IncomingWebhook webhook : cluster.view().incomingWebhooks()) {
      RequestSummary requests = services.incomingWebhooks().statistics().onThisNode(webhook.id());
      scrape.add(metric, requests.accepted(), cluster.name(), webhook.name(), "accepted");
      scrape.add(metric, requests.repeated(), cluster.name(), webhook.name(), "repeated");
      scrape.add(metric, requests.rejected(), cluster.name(), webhook.name(), "rejected");
    }
  }

  private static void addSchemaVersions(Scrape scrape, ServingCluster cluster) {
    SchemaRegistry registry = cluster.view().schemas();
    long deleted = registry.versions().filter(SubjectVersion::deleted).count();
    long live = registry.versions().count() - deleted;
    scrape.add(Metric.SCHEMA_VERSIONS, live, cluster.name(), "live");
    scrape.add(Metric.SCHEMA_VERSIONS, deleted, cluster.name(), "deleted");
  }

  private static void addWebhookSenders(Scrape scrape, Webhooks.SenderStatistics senders) {
    senders
        .requestsByOutcome()
        .forEach((outcome, count) -> scrape.add(Metric.WEBHOOK_REQUESTS, count, outcome));
    scrape.add(Metric.WEBHOOKS_ACTIVE, senders.activeSenders());
    for (Webhooks.PoolUsage pool : senders.pools()) {
      scrape.add(Metric.WEBHOOK_REQUESTS_IN_FLIGHT, pool.requests(), pool.name());
      scrape.add(Metric.WEBHOOKS_WAITING, pool.waitingWebhooks(), pool.name());
    }
  }

  private void addQueues(Scrape scrape) {
    var clusters = services.servedClusters();
    outcomesByCluster
        .keySet()
        .retainAll(
            clusters.stream()
                .filter(ServingCluster::isController)
                .map(ServingCluster::id)
                .toList());
    for (ServingCluster cluster : clusters) {
      List<ServedQueue> queues =
          services.queues(Permissions.ALL, Action.DESCRIBE).listCached(cluster);
      QueueOutcomeTotals totals =
          outcomesByCluster.computeIfAbsent(cluster.id(), _ -> new QueueOutcomeTotals());
      new QueueMetrics(scrape, cluster).add(queues, services.webhooks(), totals);
    }
  }

  private static void addTransactions(Scrape scrape, ServingCluster cluster) {
    long nowMs = cluster.clock().millis();
    long openSinceMs = nowMs;
    long pendingSinceMs = nowMs;
    for (LeaderReplica leader :
        cluster.dataGroups().stream().flatMap(group -> group.localLeader().stream()).toList()) {
      List<TransactionalId> open = leader.transactions().table().withOpenTransaction();
      openSinceMs =
          open.stream().mapToLong(TransactionalId::phaseStartMs).reduce(openSinceMs, Math::min);
      pendingSinceMs =
          Math.min(
              pendingSinceMs, leader.transactions().outbox().oldestEnqueuedAtMs().orElse(nowMs));
      scrape.add(Metric.TRANSACTIONS_OPEN, open.size(), cluster.name());
      scrape.add(
          Metric.OUTBOX_PENDING_BYTES,
          leader.transactions().outbox().pendingBytes(),
          cluster.name());
      leader
          .partitions()
          .forEach(partition ->
              scrape.add(
                  Metric.UNSTABLE_EVENTS,
                  Math.max(0, partition.endOffset() - partition.lastStableOffset()),
                  cluster.name(),
                  partition.topicName()));
    }
    scrape.add(Metric.TRANSACTION_OLDEST, (nowMs - openSinceMs) / 1e3, cluster.name());
    scrape.add(Metric.OUTBOX_OLDEST, (nowMs - pendingSinceMs) / 1e3, cluster.name());
  }

  private static void addKafka(Scrape scrape, KafkaRequestMetrics metrics) {
    scrape.add(Metric.KAFKA_CONNECTIONS, metrics.connections());
    scrape.add(Metric.KAFKA_REJECTED, metrics.rejectedConnections());
    for (var entry : metrics.apis().entrySet()) {
      String name = entry.getKey();
      KafkaRequestMetrics.ApiMetrics api = entry.getValue();
      scrape.set(Metric.KAFKA_TIME, api.latencyNanos(), name);
      scrape.add(Metric.KAFKA_FAILURES, api.failures().sum(), name);
      scrape.add(Metric.KAFKA_RECEIVED, api.receivedBytes().sum(), name);
      scrape.add(Metric.KAFKA_SENT, api.sentBytes().sum(), name);
      api.errors()
          .forEach((error, count) -> scrape.add(Metric.KAFKA_ERRORS, count.sum(), name, error));
    }
  }

  private void addNodes(Scrape scrape, Nodes nodes) {
    for (Nodes.NodeState node : nodes.states()) {
      String id = Integer.toString(node.id());
      scrape.add(Metric.NODE_IS_CONTROLLER, node.isController(), id);
      if (nodes.quorum().hasVoter(node.id())) {
        scrape.add(Metric.NODE_VOTER_IN_SYNC, nodes.quorum().hasInSyncVoter(node.id()), id);
      }
      if (node.id() != nodes.members().id()) {
        scrape.add(Metric.NODE_UP, node.isUp(), id);
      }
    }
    nodes
        .clockSkews()
        .forEach((id, skew) ->
            scrape.add(Metric.NODE_CLOCK_SKEW, skew.toMillis() / 1e3, Integer.toString(id)));
    scrape.add(Metric.CONTROLLER_REACHABLE, nodes.quorum().isControllerReachable());
    scrape.add(Metric.NODE_VIEW_AGE, nodes.quorum().freshness().age().toMillis() / 1e3);
    addPlacement(scrape, nodes);
    scrape.add(Metric.NODE_RECEIVED, nodes.traffic().receivedBytes());
    nodes.traffic().requests().forEach((kind, n) -> scrape.add(Metric.NODE_REQUESTS, n, kind));
    scrape.add(Metric.NODE_SENT, nodes.traffic().sentBytes());
    scrape.set(Metric.FORWARDED_TIME, counts.forwarded().latencyNanos());
    scrape.add(Metric.FORWARDED_FAILURES, counts.forwarded().failures());
  }

  private static void addPlacement(Scrape scrape, Nodes nodes) {
    Topology topology = nodes.quorum().view().topology();
    PlacementReport report = nodes.localPlacementReport().orElse(PlacementReport.EMPTY);
    for (int node : nodes.members().ids()) {
      String id = Integer.toString(node);
      long moves =
          topology.movesInProgress().stream()
              .filter(move -> topology.hostOf(move.name()) == node)
              .count();
      scrape.add(Metric.NODE_MOVES, moves, id);
      scrape.add(Metric.NODE_DRAINING, topology.draining().contains(node), id);
      scrape.add(
          Metric.NODE_UNUSED, report.unused().stream().anyMatch(other -> other.node() == node), id);
    }
    for (WaitReason reason : WaitReason.values()) {
      long count =
          report.waiting().stream().filter(move -> move.reason().equals(reason.code())).count();
      scrape.add(Metric.NODE_MOVES_WAITING, count, reason.code());
    }
  }

  private static String path(Route route) {
    return "/" + String.join("/", route.segments());
  }

  /**
   * JVM and process metrics, under the Prometheus library's standard names. Thread-safe.
   *
   * <p>Deadlock metrics are excluded because deadlock detection pauses all threads. Thread states
   * are excluded because the library counts them in the calling thread's group, and scrapes run on
   * virtual threads.
   */
  private static final class ProcessMetrics {
    private final PrometheusRegistry registry = new PrometheusRegistry();

    ProcessMetrics() {
      io.prometheus.metrics.instrumentation.jvm.ProcessMetrics.builder().register(registry);
      JvmRuntimeInfoMetric.builder().register(registry);
      JvmMemoryMetrics.builder().register(registry);
      JvmBufferPoolMetrics.builder().register(registry);
      JvmGarbageCollectorMetrics.builder().register(registry);
      JvmThreadsMetrics.builder().register(registry);
    }

    MetricSnapshots snapshots() {
      return registry.scrape(
          name -> !name.startsWith("jvm_threads_deadlocked") && !name.equals("jvm_threads_state"));
    }
  }
}
