package io.ottla.http.handler;

import static io.ottla.security.authorization.Action.DESCRIBE;
import static io.ottla.security.authorization.Action.OPERATE;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import io.ottla.cluster.runtime.OfflineCluster;
import io.ottla.cluster.serving.listener.KafkaPorts;
import io.ottla.http.codec.Fields;
import io.ottla.http.codec.Paging;
import io.ottla.http.codec.SummaryView;
import io.ottla.http.json.KnownFields;
import io.ottla.http.routing.Plans;
import io.ottla.http.routing.Request;
import io.ottla.http.routing.Route;
import io.ottla.http.wire.response.Reply;
import io.ottla.platform.result.Page;
import io.ottla.platform.result.PageRequest;
import io.ottla.platform.result.ServiceException;
import io.ottla.service.Services;
import io.ottla.service.admin.ClusterDescription;
import io.ottla.service.admin.ClusterDescription.BrokerDescription;
import io.ottla.service.admin.Clusters;
import io.ottla.service.admin.Clusters.StopMode;
import io.ottla.service.admin.verification.CheckCluster;
import io.ottla.service.admin.verification.CheckCursor;
import io.ottla.state.metadata.ClusterIdentity;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;

/** Routes that manage clusters and their brokers. Thread-safe. */
public final class ClusterRoutes {
  private static final Paging PAGING = new Paging("clusters");
  private static final KnownFields CREATE_FIELDS =
      KnownFields.of(Set.of("name", "num_brokers", "log_directory", "partitions", "kafka_port"))
          .and(TopicFields.CLUSTER_RETENTION);
  private static final int DEFAULT_CHECK_TIMEOUT_MS = 10_000;
  private static final int MAX_CHECK_TIMEOUT_MS = 50_000;

  private final Services services;

  public ClusterRoutes(Services services) {
    this.services = services;
  }

  public List<Route> routes() {
    return List.of(
        Route.of("POST", "/cluster", this::create).requires(OPERATE),
        Route.listing("/cluster", this::list).filtered(),
        Route.of("DELETE", "/cluster", this::deleteOffline).requires(OPERATE),
        Route.listing("/cluster/{name}", this::describe).requires(DESCRIBE),
        Route.listing("/cluster/{name}/check", this::check).requires(OPERATE),
        Route.of("PATCH", "/cluster/{name}", this::alter).requires(OPERATE),
        Route.of("DELETE", "/cluster/{name}", this::delete).requires(OPERATE),
        Route.of("POST", "/cluster/{name}/brokers/{id}/stop", this::stopBroker).requires(OPERATE),
        Route.of("POST", "/cluster/{name}/brokers/{id}/start", this::startBroker)
            .requires(OPERATE));
  }

  /** {@code POST /cluster}: creates a cluster. */
  private Reply create(Request request) {
    Fields fields = request.fields(CREATE_FIELDS);
    var newCluster =
        new Clusters.NewCluster(
            fields.requiredText("name"),
            // The service validates the range, which depends on the deployment.
            fields.integer("num_brokers", Integer.MIN_VALUE, Integer.MAX_VALUE),
            fields.text("log_directory"),
            TopicFields.partitions(fields),
            TopicFields.retentionHours(fields, TopicFields.CLUSTER_RETENTION),
            kafkaPort(fields));
    return Reply.json(201, toJson(services.clusters().create(newCluster)));
  }

  record ClusterListJson(
      List<ClusterJson> clusters,
      @JsonInclude(Include.NON_EMPTY) List<OfflineClusterJson> offline,
      Optional<String> nextCursor) {}

  /** A cluster that exists on disk but is offline. */
  record OfflineClusterJson(
      String logDirectory,
      @JsonInclude(Include.NON_ABSENT) Optional<String> name,
      String state,
      String reason) {

    static OfflineClusterJson of(OfflineCluster cluster) {
      return new OfflineClusterJson(
          cluster.logDirectory(),
          cluster.name(),
          cluster.state().name().toLowerCase(Locale.ROOT),
          cluster.reason());
    }
  }

  /** {@code GET /cluster}: lists all clusters, including offline ones. */
  private Reply list(Request request) {
    PageRequest requested = PAGING.parse(request.fields(Set.of("limit", "cursor")));
    var clusters = services.describeClusters(request.permissions());
    Page<ClusterJson> page =
        requested
            .select(clusters.describeAll().stream(), ClusterDescription::name)
            .map(this::toJson);
    return Reply.json(
        200,
        new ClusterListJson(
            page.items(),
            clusters.offlineClusters().stream().map(OfflineClusterJson::of).toList(),
            PAGING.nextCursor(page)));
  }

  /** {@code GET /cluster/{name}}: describes a cluster. The summary view omits its topics. */
  private Reply describe(Request request) {
    boolean isSummary = SummaryView.isRequested(request.fields(Set.of(SummaryView.FIELD)));
    var clusters = services.describeClusters(request.permissions());
    String name = request.pathParameter(0);
    ClusterDescription cluster = isSummary ? clusters.summarize(name) : clusters.describe(name);
    return Reply.json(200, toJson(cluster));
  }

  /**
   * {@code GET /cluster/{name}/check}: checks that the replicas of a cluster contain the same data.
   */
  private Reply check(Request request) {
    Fields fields = request.fields(Set.of("topic", "cursor", "timeout_ms"));
    Optional<String> cursorText = fields.text("cursor");
    Optional<CheckCursor> cursor = cursorText.flatMap(CheckCursor::parse);
    if (cursorText.isPresent() && cursor.isEmpty()) {
      throw fields.invalid("cursor", "must be a cursor from a previous response");
    }
    int timeoutMs =
        fields.integer("timeout_ms", 1, MAX_CHECK_TIMEOUT_MS).orElse(DEFAULT_CHECK_TIMEOUT_MS);
    var check =
        new CheckCluster.CheckRequest(
            request.pathParameter(0), fields.text("topic"), cursor, Duration.ofMillis(timeoutMs));
    return Reply.json(200, CheckJson.of(services.checkCluster().check(check)));
  }

  /** {@code PATCH /cluster/{name}}: changes the Kafka ports or adds brokers. */
  private Reply alter(Request request) {
    Fields fields = request.fields(Set.of("kafka_port", "num_brokers"));
    OptionalInt kafkaPort = kafkaPort(fields);
    OptionalInt numBrokers = fields.integer("num_brokers", 1, ClusterIdentity.MAX_BROKERS);
    if (numBrokers.isPresent() && kafkaPort.isPresent()) {
      throw fields.invalid("num_brokers", "cannot be combined with \"kafka_port\"");
    }
    String name = request.pathParameter(0);
    ClusterDescription cluster =
        numBrokers.isPresent()
            ? services.clusters().split(name, numBrokers.getAsInt())
            : services.clusters().alter(name, kafkaPort);
    return Reply.json(200, toJson(cluster));
  }

  /** Reads {@code kafka_port}. An explicit JSON {@code null} disables the Kafka ports. */
  private static OptionalInt kafkaPort(Fields fields) {
    return fields.isNull("kafka_port")
        ? OptionalInt.of(KafkaPorts.NONE)
        : fields.integer("kafka_port", 0, KafkaPorts.MAX_PORT);
  }

  /** {@code DELETE /cluster}: deletes the offline cluster in a log directory. */
  private Reply deleteOffline(Request request) {
    Fields fields = request.fields(Plans.fields("log_directory"));
    return Plans.noContent(
        fields,
        consent ->
            services.clusters().deleteOffline(fields.requiredText("log_directory"), consent));
  }

  /** {@code DELETE /cluster/{name}}: deletes a cluster and its directory. */
  private Reply delete(Request request) {
    return Plans.noContent(
        request.fields(Plans.fields("force")),
        consent -> services.clusters().delete(request.pathParameter(0), consent));
  }

  /**
   * {@code POST /cluster/{name}/brokers/{id}/stop}: stops a broker cleanly or simulates a crash.
   */
  private Reply stopBroker(Request request) {
    Fields fields = request.fields(Plans.fields("mode", "force"));
    StopMode mode =
        switch (fields.text("mode").orElse("clean")) {
          case "clean" -> StopMode.CLEAN;
          case "crash" -> StopMode.CRASH;
          default -> throw fields.invalid("mode", "must be clean or crash");
        };
    int id = brokerId(request);
    return Plans.reply(
        fields,
        consent ->
            brokerStateReply(
                services.clusters().stopBroker(request.pathParameter(0), id, mode, consent)));
  }

  /** {@code POST /cluster/{name}/brokers/{id}/start}: starts a stopped broker. */
  private Reply startBroker(Request request) {
    request.fields(Set.of());
    int id = brokerId(request);
    return brokerStateReply(services.clusters().startBroker(request.pathParameter(0), id));
  }

  private static int brokerId(Request request) {
    return (int)
        request
            .pathNumber(1, 9)
            .orElseThrow(() ->
                ServiceException.invalid("id", "The broker \"id\" must be a positive integer."));
  }

  private record BrokerStateJson(int id, String state) {}

  static Reply brokerStateReply(BrokerDescription broker) {
    return Reply.json(200, new BrokerStateJson(broker.id(), BrokerJson.state(broker)));
  }

  private ClusterJson toJson(ClusterDescription cluster) {
    return ClusterJson.of(cluster, services.backups().durabilityOf(cluster.name()));
  }
}
