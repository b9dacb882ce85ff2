package io.ottla.http.handler;

import static io.ottla.http.routing.RequestHandler.orProblem;
import static io.ottla.security.authorization.Action.DESCRIBE;
import static io.ottla.security.authorization.Action.OPERATE;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import io.ottla.cluster.listener.KafkaPorts;
import io.ottla.cluster.runtime.OfflineCluster;
import io.ottla.http.codec.Fields;
import io.ottla.http.codec.SummaryView;
import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.json.KnownFields;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.routing.Request;
import io.ottla.http.routing.Route;
import io.ottla.http.wire.response.Reply;
import io.ottla.service.Services;
import io.ottla.service.admin.ClusterDescription;
import io.ottla.service.admin.ClusterDescription.BrokerDescription;
import io.ottla.service.admin.Clusters;
import io.ottla.service.admin.Clusters.StopMode;
import io.ottla.service.admin.verification.CheckCluster;
import io.ottla.service.admin.verification.CheckCursor;
import io.ottla.service.admin.verification.ClusterCheck;
import io.ottla.state.metadata.ClusterIdentity;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;

/** The routes of clusters and their brokers. Thread-safe. */
public final class ClusterRoutes {
  private static final KnownFields CREATE_FIELDS =
      KnownFields.of(Set.of("name", "num_brokers", "log_directory", "partitions", "kafka_port"))
          .and(TopicFields.RETENTION);
  private static final int DEFAULT_CHECK_MS = 10_000;
  private static final int MAX_CHECK_MS = 50_000;

  private final Services use;

  public ClusterRoutes(Services use) {
    this.use = use;
  }

  public List<Route> routes() {
    return List.of(
        Route.of("POST", "/cluster", this::create).needs(OPERATE),
        Route.listing("/cluster", this::list).needs(DESCRIBE),
        Route.listing("/cluster/{name}", this::describe).needs(DESCRIBE),
        Route.listing("/cluster/{name}/check", this::check).needs(OPERATE),
        Route.of("PATCH", "/cluster/{name}", this::alter).needs(OPERATE),
        Route.of("DELETE", "/cluster/{name}", this::delete).needs(OPERATE),
        Route.of("POST", "/cluster/{name}/brokers/{id}/stop", this::stopBroker).needs(OPERATE),
        Route.of("POST", "/cluster/{name}/brokers/{id}/start", this::startBroker).needs(OPERATE));
  }

  /** {@code POST /cluster}: makes a cluster. */
  private Reply create(Request request) throws InvalidJsonException, ProblemException {
    Fields fields = request.fields(CREATE_FIELDS);
    var wanted =
        new Clusters.NewCluster(
            fields.requiredText("name"),
            fields.integer("num_brokers", 1, ClusterIdentity.MAX_BROKERS),
            fields.text("log_directory"),
            TopicFields.partitions(fields),
            TopicFields.retentionHours(fields),
            kafkaPort(fields));
    return Reply.json(201, ClusterJson.of(orProblem(use.clusters().create(wanted))));
  }

  record ListedClusters(
      List<ClusterJson> clusters, @JsonInclude(Include.NON_EMPTY) List<Unserved> offline) {}

  /** A cluster that is on disk, but is not served. */
  record Unserved(
      String logDirectory,
      @JsonInclude(Include.NON_ABSENT) Optional<String> name,
      String state,
      String reason) {

    static Unserved of(OfflineCluster cluster) {
      return new Unserved(
          cluster.logDirectory(),
          cluster.name(),
          cluster.state().name().toLowerCase(Locale.ROOT),
          cluster.reason());
    }
  }

  /** {@code GET /cluster}: all clusters, and those on disk that are not served, if any. */
  private Reply list(Request request) throws InvalidJsonException {
    request.fields(Set.of());
    var clusters = use.describeClusters(request.rights());
    return Reply.json(
        200,
        new ListedClusters(
            clusters.describeAll().stream().map(ClusterJson::of).toList(),
            clusters.offlineClusters().stream().map(Unserved::of).toList()));
  }

  /** {@code GET /cluster/{name}}: a cluster with its topics, or without them. */
  private Reply describe(Request request) throws InvalidJsonException, ProblemException {
    boolean isSummary = SummaryView.isAsked(request.fields(Set.of(SummaryView.FIELD)));
    var clusters = use.describeClusters(request.rights());
    String name = request.pathParameter(0);
    ClusterDescription cluster =
        orProblem(isSummary ? clusters.summarize(name) : clusters.describe(name));
    return Reply.json(200, ClusterJson.of(cluster));
  }

  /**
   * {@code GET /cluster/{name}/check}: tells whether the replicas of a cluster hold the same data.
   */
  private Reply check(Request request) throws InvalidJsonException, ProblemException {
    Fields fields = request.fields(Set.of("topic", "cursor", "timeout_ms"));
    Optional<String> text = fields.text("cursor");
    Optional<CheckCursor> cursor = text.flatMap(CheckCursor::parse);
    if (text.isPresent() && cursor.isEmpty()) {
      throw fields.invalid("cursor", "must be the cursor of an answer before");
    }
    int timeoutMs = fields.integer("timeout_ms", 1, MAX_CHECK_MS).orElse(DEFAULT_CHECK_MS);
    ClusterCheck found =
        orProblem(
            use.checkCluster()
                .check(
                    new CheckCluster.CheckRequest(
                        request.pathParameter(0),
                        fields.text("topic"),
                        cursor,
                        Duration.ofMillis(timeoutMs))));
    return Reply.json(200, CheckJson.of(found));
  }

  /** {@code PATCH /cluster/{name}}: changes the ports for Kafka's clients, or adds brokers. */
  private Reply alter(Request request) throws InvalidJsonException, ProblemException {
    Fields fields = request.fields(Set.of("kafka_port", "num_brokers"));
    OptionalInt kafkaPort = kafkaPort(fields);
    OptionalInt brokers = fields.integer("num_brokers", 1, ClusterIdentity.MAX_BROKERS);
    if (brokers.isPresent() && kafkaPort.isPresent()) {
      throw fields.invalid("num_brokers", "must be the only change of its request");
    }
    String name = request.pathParameter(0);
    return Reply.json(
        200,
        ClusterJson.of(
            orProblem(
                brokers.isPresent()
                    ? use.clusters().split(name, brokers.getAsInt())
                    : use.clusters().alter(name, kafkaPort))));
  }

  /** Returns the choice of ports, for which {@code null} stands for none. */
  private static OptionalInt kafkaPort(Fields fields) throws InvalidJsonException {
    return fields.isNull("kafka_port")
        ? OptionalInt.of(KafkaPorts.NONE)
        : fields.integer("kafka_port", 0, KafkaPorts.MAX_PORT);
  }

  /** {@code DELETE /cluster/{name}}: removes a cluster and its directory. */
  private Reply delete(Request request) throws InvalidJsonException, ProblemException {
    request.fields(Set.of());
    orProblem(use.clusters().delete(request.pathParameter(0)));
    return Reply.noContent();
  }

  /** {@code POST /cluster/{name}/brokers/{id}/stop}: stops a broker, cleanly or as in a crash. */
  private Reply stopBroker(Request request) throws InvalidJsonException, ProblemException {
    Fields fields = request.fields(Set.of("mode"));
    StopMode mode =
        switch (fields.text("mode").orElse("clean")) {
          case "clean" -> StopMode.CLEAN;
          case "crash" -> StopMode.CRASH;
          default -> throw fields.invalid("mode", "must be clean or crash");
        };
    int id = brokerId(request);
    return changed(orProblem(use.clusters().stopBroker(request.pathParameter(0), id, mode)));
  }

  /** {@code POST /cluster/{name}/brokers/{id}/start}: starts a broker that was stopped. */
  private Reply startBroker(Request request) throws InvalidJsonException, ProblemException {
    request.fields(Set.of());
    int id = brokerId(request);
    return changed(orProblem(use.clusters().startBroker(request.pathParameter(0), id)));
  }

  private static int brokerId(Request request) throws InvalidJsonException {
    return (int)
        request
            .pathNumber(1, 9)
            .orElseThrow(
                () -> InvalidJsonException.field("id", "A broker's \"id\" is a number from 1."));
  }

  private record ChangedBroker(int id, String state) {}

  static Reply changed(BrokerDescription broker) {
    return Reply.json(200, new ChangedBroker(broker.id(), BrokerJson.state(broker)));
  }
}
