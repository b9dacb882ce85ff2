package io.ottla.http.handler;

import static io.ottla.http.routing.RequestHandler.orProblem;
import static io.ottla.security.authorization.Action.DESCRIBE;
import static io.ottla.security.authorization.Action.OPERATE;

import io.ottla.http.codec.Fields;
import io.ottla.http.codec.SummaryView;
import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.json.KnownFields;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.routing.Request;
import io.ottla.http.routing.Route;
import io.ottla.http.wire.response.Reply;
import io.ottla.service.Services;
import io.ottla.service.admin.TopicDescription;
import io.ottla.service.admin.Topics;
import io.ottla.service.admin.TrimTopic;
import io.ottla.service.admin.TrimTopic.TrimmedPartition;
import io.ottla.service.fetch.Volume;
import io.ottla.service.fetch.VolumeRequest;
import io.ottla.service.monitoring.TopicSummary;
import io.ottla.state.group.model.StartFrom;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;

/** The routes of topics. Thread-safe. */
public final class TopicRoutes {
  private static final Set<String> VOLUME_FIELDS =
      Set.of("cluster", "partition", "since", "until", "buckets");
  private static final int USUAL_BUCKETS = 60;
  private static final int MOST_BUCKETS = 1_000;
  private static final KnownFields ALTER_FIELDS =
      KnownFields.of(
              Set.of(
                  "cluster",
                  "partitions",
                  "retention_bytes",
                  "segment_bytes",
                  "compression",
                  "cleanup_policy",
                  "max_record_bytes",
                  "timestamp_type"))
          .and(TopicFields.RETENTION);
  private static final KnownFields CREATE_FIELDS = ALTER_FIELDS.and(Set.of("name"));

  private final Services use;

  public TopicRoutes(Services use) {
    this.use = use;
  }

  public List<Route> routes() {
    return List.of(
        Route.of("POST", "/topic", this::create).needs(OPERATE),
        Route.listing("/topic", this::list).needs(DESCRIBE),
        Route.listing("/topic/{name}", this::describe).needs(DESCRIBE),
        Route.listing("/topic/{name}/volume", this::volume).needs(DESCRIBE),
        Route.of("PATCH", "/topic/{name}", this::alter).needs(OPERATE),
        Route.of("DELETE", "/topic/{name}/events", this::trim).needs(OPERATE),
        Route.of("DELETE", "/topic/{name}", this::delete).needs(OPERATE));
  }

  /** {@code POST /topic}: makes a topic. */
  private Reply create(Request request) throws InvalidJsonException, ProblemException {
    Fields fields = request.fields(CREATE_FIELDS);
    var wanted = topicRequest(fields, fields.requiredText("name"));
    return Reply.json(201, TopicJson.of(orProblem(use.topics().create(wanted))));
  }

  record ListedTopics(List<TopicJson> topics) {}

  /** The answer with sums. */
  record TopicSummaries(List<TopicSummaryJson> topics) {}

  /**
   * {@code GET /topic}: the topics of a cluster, or of all clusters. Each has its partitions and
   * replicas, or only their sums.
   */
  private Reply list(Request request) throws InvalidJsonException, ProblemException {
    Fields fields = request.fields(Set.of("cluster", SummaryView.FIELD));
    Optional<String> cluster = fields.text("cluster");
    if (SummaryView.isAsked(fields)) {
      List<TopicSummary> topics = orProblem(use.summarizeTopics(request.rights()).list(cluster));
      return Reply.json(
          200, new TopicSummaries(topics.stream().map(TopicSummaryJson::of).toList()));
    }
    List<TopicDescription> topics =
        orProblem(use.describeTopics(request.rights()).describeAll(cluster));
    return Reply.json(200, new ListedTopics(topics.stream().map(TopicJson::of).toList()));
  }

  /** {@code GET /topic/{name}}: one topic with its partitions and their replicas. */
  private Reply describe(Request request) throws InvalidJsonException, ProblemException {
    Optional<String> cluster = request.fields(Set.of("cluster")).text("cluster");
    TopicDescription topic =
        orProblem(use.describeTopics(request.rights()).describe(cluster, request.pathParameter(0)));
    return Reply.json(
        200,
        TopicJson.of(topic, use.describeTransactions(request.rights()).listOpen(topic.cluster())));
  }

  record VolumeJson(String topic, long since, long until, long bucketMs, List<Long> counts) {}

  /** {@code GET /topic/{name}/volume}: the number of a topic's events by their time. */
  private Reply volume(Request request) throws InvalidJsonException, ProblemException {
    Fields fields = request.fields(VOLUME_FIELDS);
    var wanted =
        new VolumeRequest(
            fields.text("cluster"),
            request.pathParameter(0),
            fields.partition(),
            fields.startFrom("since").orElse(new StartFrom.Earliest()),
            fields.startFrom("until").orElse(new StartFrom.Latest()),
            fields.integer("buckets", 1, MOST_BUCKETS).orElse(USUAL_BUCKETS));
    Volume volume = orProblem(use.describeVolume(request.rights()).describe(wanted));
    return Reply.json(
        200,
        new VolumeJson(
            volume.topic(),
            volume.sinceMs(),
            volume.untilMs(),
            volume.bucketMs(),
            volume.counts()));
  }

  /** {@code PATCH /topic/{name}}: changes settings, or adds partitions. */
  private Reply alter(Request request) throws InvalidJsonException, ProblemException {
    Fields fields = request.fields(ALTER_FIELDS);
    var wanted = topicRequest(fields, request.pathParameter(0));
    return Reply.json(200, TopicJson.of(orProblem(use.topics().alter(wanted))));
  }

  record TrimmedTopic(String topic, List<TrimmedPartition> partitions) {}

  /**
   * {@code DELETE /topic/{name}/events}: removes the events of a topic, or those of a partition
   * below an offset.
   */
  private Reply trim(Request request) throws InvalidJsonException, ProblemException {
    Fields fields = request.fields(Set.of("cluster", "partition", "before"));
    String topic = request.pathParameter(0);
    OptionalInt partition = fields.partition();
    OptionalLong before = fields.longInteger("before", 0, Long.MAX_VALUE);
    if (before.isPresent() && partition.isEmpty()) {
      throw fields.invalid("before", "is an offset of one partition: give partition, too");
    }
    var wanted = new TrimTopic.TrimRequest(fields.text("cluster"), topic, partition, before);
    return Reply.json(200, new TrimmedTopic(topic, orProblem(use.trimTopic().trim(wanted))));
  }

  /** {@code DELETE /topic/{name}}: removes a topic and its records. */
  private Reply delete(Request request) throws InvalidJsonException, ProblemException {
    Optional<String> cluster = request.fields(Set.of("cluster")).text("cluster");
    orProblem(use.topics().delete(cluster, request.pathParameter(0)));
    return Reply.noContent();
  }

  private static Topics.TopicRequest topicRequest(Fields fields, String name)
      throws InvalidJsonException {
    return new Topics.TopicRequest(
        fields.text("cluster"),
        name,
        TopicFields.partitions(fields),
        TopicFields.retentionHours(fields),
        TopicFields.retentionBytes(fields),
        TopicFields.segmentBytes(fields),
        TopicFields.compression(fields),
        TopicFields.cleanupPolicy(fields),
        TopicFields.maxRecordBytes(fields),
        TopicFields.timestampType(fields));
  }
}
