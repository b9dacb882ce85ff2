package io.ottla.http.handler.metrics;

import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.membership.Nodes;
import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.json.KnownFields;
import io.ottla.http.routing.Request;
import io.ottla.http.routing.RequestHandler;
import io.ottla.http.routing.Route;
import io.ottla.http.wire.response.Reply;
import io.ottla.platform.result.ServiceResult;
import io.ottla.security.authorization.Action;
import io.ottla.security.authorization.Permissions;
import io.ottla.service.Services;
import io.ottla.service.monitoring.ClusterStats;
import io.ottla.service.queue.ServedQueue;
import io.ottla.state.partition.LeaderReplica;
import io.ottla.state.queue.QueueState.QueueCounts;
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
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * {@code GET /metrics}: all metrics in the text format of Prometheus, or as OpenMetrics if {@code
 * Accept} names that format. Everything is read when it is asked for. With {@code names}, the
 * answer has only these metrics.
 */
public final class GetMetrics implements RequestHandler {
  private static final KnownFields KNOWN = KnownFields.of(Set.of("names"));

  private final Services use;
  private final ServerCounts counts;
  private final ExpositionFormatWriter text = PrometheusTextFormatWriter.create();
  private final ExpositionFormatWriter openMetrics = OpenMetricsTextFormatWriter.create();

  /** Holds the metrics of the process, which are set up at the first scrape. */
  private static final class OfProcess {
    private static final ProcessMetrics METRICS = new ProcessMetrics();
  }

  /**
   * Creates a handler.
   *
   * @param counts the counts of the server that answers
   */
  public GetMetrics(Services use, ServerCounts counts) {
    this.use = use;
    this.counts = counts;
  }

  @Override
  public Reply handle(Request request) throws InvalidJsonException {
    Optional<Set<String>> names =
        request.fields(KNOWN).text("names").map(text -> Set.copyOf(List.of(text.split(",", -1))));
    ExpositionFormatWriter writer = openMetrics.accepts(request.accept()) ? openMetrics : text;
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    try {
      writer.write(out, snapshots(names), EscapingScheme.UNDERSCORE_ESCAPING);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return Reply.bytes(writer.getContentType(), out.toByteArray());
  }

  private MetricSnapshots snapshots(Optional<Set<String>> names) {
    Scrape scrape = new Scrape();
    scrape.add(Metric.BUILD, 1, System.getProperty("ottla.version", "unknown"));
    scrape.add(Metric.READY, use.readiness().reasonsNotReady().isEmpty());
    counts
        .certificates()
        .forEach(
            (to, until) -> scrape.add(Metric.CERTIFICATE_END, until.get().getEpochSecond(), to));
    addRequests(scrape);
    for (ServingCluster cluster : use.servedClusters()) {
      use.queues(Permissions.ALL, Action.DESCRIBE)
          .listCached(cluster)
          .forEach(one -> addQueue(scrape, one));
      addTransactions(scrape, cluster);
    }
    use.transactionCounts()
        .completed()
        .forEach(
            (labels, count) ->
                scrape.add(Metric.TRANSACTIONS, count.sum(), labels.toArray(String[]::new)));
    scrape.set(Metric.TRANSACTION_TIME, use.transactionCounts().httpLatencyNanos());
    counts.kafka().ifPresent(numbers -> addKafka(scrape, numbers));
    use.observeDeployment().nodes().ifPresent(nodes -> addNodes(scrape, nodes));
    scrape.set(Metric.PRODUCE_TIME, use.produceEvents(Permissions.ALL).metrics().latencyNanos());
    scrape.set(Metric.COMMIT_TIME, use.commitOffsets(Permissions.ALL).latencyNanos());
    scrape.set(Metric.POLL_TIME, use.pollEvents(Permissions.ALL).latencyNanos());
    scrape.set(Metric.FSYNC_TIME, use.observeDeployment().journalFsyncTimes(), "journal");
    use.observeDeployment()
        .fileFsyncTimes()
        .ifPresent(times -> scrape.set(Metric.FSYNC_TIME, times, "other"));
    List<ClusterStats> clusters = use.observeDeployment().clusters();
    DeploymentMetrics deployment = new DeploymentMetrics(clusters, scrape);
    deployment.add();
    deployment.addTraffic(
        use.produceEvents(Permissions.ALL).metrics().traffic(),
        Metric.PUBLISHED_EVENTS,
        Metric.PUBLISHED_BYTES);
    deployment.addTraffic(
        use.fetchEvents(Permissions.ALL).traffic(), Metric.READ_EVENTS, Metric.READ_BYTES);
    MetricSnapshots.Builder wanted = MetricSnapshots.builder();
    Stream.concat(scrape.snapshots().stream(), OfProcess.METRICS.snapshots().stream())
        .filter(metric -> names.isEmpty() || names.get().contains(nameOf(metric)))
        .forEach(wanted::metricSnapshot);
    return wanted.build();
  }

  /** Returns the name that a metric has in the answer. */
  private static String nameOf(MetricSnapshot metric) {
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
        .forEach(
            (route, answers) ->
                answers
                    .all()
                    .forEach(
                        (status, count) ->
                            scrape.add(
                                Metric.REQUESTS,
                                count.sum(),
                                route.method(),
                                path(route),
                                status.toString())));
    counts
        .unrouted()
        .all()
        .forEach(
            (status, count) ->
                scrape.add(Metric.REQUESTS, count.sum(), "none", "none", status.toString()));
    counts.problems().all().forEach((code, n) -> scrape.add(Metric.PROBLEMS, n.sum(), code));
    scrape.add(Metric.CONNECTIONS, counts.connections());
    scrape.add(Metric.STREAMS, counts.streams());
  }

  /** Adds a queue if this node leads all its partitions. */
  private static void addQueue(Scrape scrape, ServedQueue queue) {
    if (queue.cluster().isController()
        && queue.counts() instanceof ServiceResult.Ok<QueueCounts>(QueueCounts n)) {
      String cluster = queue.cluster().name();
      String name = queue.queue().name();
      Map.of("new", n.ready(), "in_flight", n.inFlight(), "waiting", n.waiting(), "dead", n.dead())
          .forEach((state, count) -> scrape.add(Metric.QUEUE_EVENTS, count, cluster, name, state));
      Map.of("accepted", n.accepted(), "failed", n.failed(), "expired", n.expired())
          .forEach((kind, count) -> scrape.add(Metric.QUEUE_OUTCOMES, count, cluster, name, kind));
      long age =
          queue.oldestPendingTime().map(at -> at.until(Instant.now()).toSeconds()).orElse(0L);
      scrape.add(Metric.QUEUE_OLDEST, Math.max(0, age), cluster, name);
    }
  }

  private static void addTransactions(Scrape scrape, ServingCluster cluster) {
    long nowMs = cluster.clock().millis();
    long openSinceMs = nowMs;
    long owedSinceMs = nowMs;
    for (LeaderReplica led :
        cluster.dataGroups().stream().flatMap(group -> group.localLeader().stream()).toList()) {
      List<TransactionalId> open = led.transactions().table().withOpenTransaction();
      openSinceMs =
          open.stream().mapToLong(TransactionalId::phaseStartMs).reduce(openSinceMs, Math::min);
      owedSinceMs =
          Math.min(owedSinceMs, led.transactions().outbox().oldestEnqueuedAtMs().orElse(nowMs));
      scrape.add(Metric.TRANSACTIONS_OPEN, open.size(), cluster.name());
      scrape.add(Metric.PROMISES_OWED, led.transactions().outbox().pendingBytes(), cluster.name());
      led.partitions()
          .forEach(
              one ->
                  scrape.add(
                      Metric.UNSTABLE_EVENTS,
                      Math.max(0, one.endOffset() - one.lastStableOffset()),
                      cluster.name(),
                      one.topicName()));
    }
    scrape.add(Metric.TRANSACTION_OLDEST, (nowMs - openSinceMs) / 1e3, cluster.name());
    scrape.add(Metric.PROMISE_OLDEST, (nowMs - owedSinceMs) / 1e3, cluster.name());
  }

  private static void addKafka(Scrape scrape, KafkaStats numbers) {
    scrape.add(Metric.KAFKA_CONNECTIONS, numbers.connections());
    scrape.add(Metric.KAFKA_REFUSED, numbers.refused());
    for (KafkaStats.ApiNumbers api : numbers.apis()) {
      scrape.set(Metric.KAFKA_TIME, api.nanos(), api.name());
      scrape.add(Metric.KAFKA_FAILURES, api.failures(), api.name());
      scrape.add(Metric.KAFKA_RECEIVED, api.receivedBytes(), api.name());
      scrape.add(Metric.KAFKA_SENT, api.sentBytes(), api.name());
      api.errors()
          .forEach((error, count) -> scrape.add(Metric.KAFKA_ERRORS, count, api.name(), error));
    }
  }

  private void addNodes(Scrape scrape, Nodes nodes) {
    for (Nodes.NodeState node : nodes.states()) {
      String id = Integer.toString(node.id());
      scrape.add(Metric.NODE_LEADS, node.isController(), id);
      if (node.id() != nodes.members().id()) {
        scrape.add(Metric.NODE_UP, node.isUp(), id);
      }
    }
    nodes
        .clockSkews()
        .forEach(
            (id, ahead) ->
                scrape.add(Metric.NODE_CLOCK, ahead.toMillis() / 1e3, Integer.toString(id)));
    scrape.add(Metric.NODE_RECEIVED, nodes.traffic().receivedBytes());
    scrape.add(Metric.NODE_SENT, nodes.traffic().sentBytes());
    scrape.set(Metric.PASSED_TIME, counts.passed().nanos());
    scrape.add(Metric.PASSED_FAILURES, counts.passed().unanswered());
  }

  private static String path(Route route) {
    return "/" + String.join("/", route.segments());
  }

  /**
   * The metrics of Java and of the process, as the library names them. Thread-safe.
   *
   * <p>Two kinds are left out. Searching for deadlocks stops all threads. The states of threads are
   * counted in the thread group of the caller, which is a virtual thread here.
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
