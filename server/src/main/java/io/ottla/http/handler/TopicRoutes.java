package io.ottla.http.handler;

import static io.ottla.security.authorization.Action.DESCRIBE;
import static io.ottla.security.authorization.Action.OPERATE;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.ottla.http.codec.Fields;
import io.ottla.http.codec.Paging;
import io.ottla.http.codec.SummaryView;
import io.ottla.http.json.KnownFields;
import io.ottla.http.routing.Plans;
import io.ottla.http.routing.Request;
import io.ottla.http.routing.Route;
import io.ottla.http.wire.response.Reply;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.Page;
import io.ottla.platform.result.PageRequest;
import io.ottla.platform.result.ServiceException;
import io.ottla.security.authorization.Permissions;
import io.ottla.service.Services;
import io.ottla.service.admin.DescribeTopics;
import io.ottla.service.admin.RejectedCreations;
import io.ottla.service.admin.TopicDescription;
import io.ottla.service.admin.TopicRequest;
import io.ottla.service.admin.TrimTopic;
import io.ottla.service.admin.TrimTopic.TrimmedPartition;
import io.ottla.service.fetch.Volume;
import io.ottla.service.fetch.VolumeRequest;
import io.ottla.service.monitoring.TopicSummary;
import io.ottla.service.produce.SchemaRejections;
import io.ottla.state.group.model.StartFrom;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;

/** Routes that manage topics. Thread-safe. */
public final class TopicRoutes {
  private static final Paging PAGING = new Paging("topics");
  private static final Set<String> VOLUME_FIELDS =
      Set.of("cluster", "partition", "since", "until", "buckets");
  private static final int DEFAULT_BUCKETS = 60;
  private static final int MAX_BUCKETS = 1_000;

  /** The fields that set a topic's partitions and configuration. */
  public static final KnownFields SETTING_FIELDS =
      KnownFields.of(
              Set.of(
                  "partitions",
                  "retention_bytes",
                  "segment_bytes",
                  "compression",
                  "cleanup_policy",
                  "max_record_bytes",
                  "timestamp_type",
                  "schema_validation",
                  "min_id_window_ms",
                  "replication_factor",
                  "configs"))
          .and(TopicFields.RETENTION);

  private static final KnownFields ALTER_FIELDS =
      SETTING_FIELDS.and(Set.of("cluster", "force")).and(Plans.FIELDS);
  private static final KnownFields CREATE_FIELDS = SETTING_FIELDS.and(Set.of("cluster", "name"));

  private final Services services;

  public TopicRoutes(Services services) {
    this.services = services;
  }

  public List<Route> routes() {
    return List.of(
        Route.of("POST", "/topic", this::create).requires(OPERATE),
        Route.listing("/topic", this::list).filtered(),
        Route.listing("/topic/{name}", this::describe).requires(DESCRIBE),
        Route.listing("/topic/{name}/volume", this::volume).requires(DESCRIBE),
        Route.listing("/topic/{name}/rejections", this::rejections).requires(DESCRIBE),
        Route.of("PATCH", "/topic/{name}", this::alter).requires(OPERATE),
        Route.of("DELETE", "/topic/{name}/events", this::trim).requires(OPERATE),
        Route.of("DELETE", "/topic/{name}", this::delete).requires(OPERATE));
  }

  /** {@code POST /topic}: creates a topic. */
  private Reply create(Request request) {
    Fields fields = request.fields(CREATE_FIELDS);
    String name = fields.requiredText("name");
    try {
      return Reply.json(
          201, TopicJson.of(services.topics().create(parseTopicRequest(fields, name))));
    } catch (ServiceException e) {
      if (e.code() != ErrorCode.TOPIC_EXISTS) {
        RejectedCreations.log(name, e.error().detail());
      }
      throw e;
    }
  }

  record TopicListJson(
      List<TopicJson> topics,
      @JsonInclude(JsonInclude.Include.NON_EMPTY) List<DescribeTopics.TopicName> otherTopics,
      Optional<String> nextCursor) {}

  /** The response for the summary view. */
  record TopicSummaryListJson(
      List<TopicSummaryJson> topics,
      @JsonInclude(JsonInclude.Include.NON_EMPTY) List<DescribeTopics.TopicName> otherTopics,
      Optional<String> nextCursor) {}

  /**
   * {@code GET /topic}: lists the topics of one or all clusters. The summary view has per-topic
   * totals instead of partitions.
   */
  private Reply list(Request request) {
    Fields fields = request.fields(Set.of("cluster", SummaryView.FIELD, "limit", "cursor"));
    PageRequest requested = PAGING.parse(fields);
    Optional<String> cluster = request.listedCluster(fields);
    List<DescribeTopics.TopicName> others =
        fields.has("cursor")
            ? List.of()
            : services
                .describeTopics(request.permissions())
                .listUndescribed(fields.text("cluster"));
    if (SummaryView.isRequested(fields)) {
      List<TopicSummary> topics = services.summarizeTopics(request.permissions()).list(cluster);
      Page<TopicSummaryJson> page =
          requested
              .select(
                  topics.stream(),
                  topic -> PageRequest.keyOf(topic.cluster(), topic.topic().name()))
              .map(TopicSummaryJson::of);
      return Reply.json(
          200, new TopicSummaryListJson(page.items(), others, PAGING.nextCursor(page)));
    }
    Page<TopicJson> page =
        services.describeTopics(request.permissions()).list(cluster, requested).map(TopicJson::of);
    return Reply.json(200, new TopicListJson(page.items(), others, PAGING.nextCursor(page)));
  }

  /** {@code GET /topic/{name}}: describes a topic, with its partitions and replicas. */
  private Reply describe(Request request) {
    Optional<String> cluster = request.fields(Set.of("cluster")).text("cluster");
    DescribeTopics topics = services.describeTopics(request.permissions());
    TopicDescription topic = topics.describe(cluster, request.pathParameter(0));
    return Reply.json(
        200,
        TopicJson.detailed(
            topic,
            topics.idWindowMs(topic),
            services.describeTransactions(request.permissions()).listAvailable(topic.cluster())));
  }

  record VolumeJson(String topic, Instant since, Instant until, long bucketMs, List<Long> counts) {}

  /** {@code GET /topic/{name}/volume}: returns a topic's event counts per time bucket. */
  private Reply volume(Request request) {
    Fields fields = request.fields(VOLUME_FIELDS);
    var volumeRequest =
        new VolumeRequest(
            fields.text("cluster"),
            request.pathParameter(0),
            fields.partition(),
            fields.startFrom("since").orElse(new StartFrom.Earliest()),
            fields.startFrom("until").orElse(new StartFrom.Latest()),
            fields.integer("buckets", 1, MAX_BUCKETS).orElse(DEFAULT_BUCKETS));
    Volume volume = services.describeVolume(request.permissions()).describe(volumeRequest);
    return Reply.json(
        200,
        new VolumeJson(
            volume.topic(),
            Instant.ofEpochMilli(volume.sinceMs()),
            Instant.ofEpochMilli(volume.untilMs()),
            volume.bucketMs(),
            volume.counts()));
  }

  record RejectedValueJson(Instant at, String protocol, Optional<String> principal, String detail) {
    static RejectedValueJson of(SchemaRejections.Rejection rejection, Permissions reader) {
      return new RejectedValueJson(
          Instant.ofEpochMilli(rejection.timeMs()),
          rejection.protocol(),
          Optional.of(rejection.principal()).filter(_ -> reader.allows(OPERATE)),
          rejection.detail());
    }
  }

  record RejectedValuesJson(long count, List<RejectedValueJson> rejections) {}

  /** {@code GET /topic/{name}/rejections}: returns the latest failures of schema validation. */
  private Reply rejections(Request request) {
    Optional<String> cluster = request.fields(Set.of("cluster")).text("cluster");
    SchemaRejections.Summary summary =
        services.describeRejections(request.permissions(), cluster, request.pathParameter(0));
    return Reply.json(
        200,
        new RejectedValuesJson(
            summary.count(),
            summary.recent().stream()
                .map(rejection -> RejectedValueJson.of(rejection, request.permissions()))
                .toList()));
  }

  /** {@code PATCH /topic/{name}}: changes the configuration or adds partitions. */
  private Reply alter(Request request) {
    Fields fields = request.fields(ALTER_FIELDS);
    var topicRequest = parseTopicRequest(fields, request.pathParameter(0));
    return Plans.reply(
        fields,
        consent -> Reply.json(200, TopicJson.of(services.topics().alter(topicRequest, consent))));
  }

  record TrimResultJson(String topic, List<TrimmedPartition> partitions) {}

  /**
   * {@code DELETE /topic/{name}/events}: deletes the events of one partition before an offset, or
   * with {@code all} those of a partition or topic.
   */
  private Reply trim(Request request) {
    Fields fields = request.fields(Plans.fields("cluster", "partition", "before", "all", "force"));
    String topic = request.pathParameter(0);
    OptionalInt partition = fields.partition();
    OptionalLong before = fields.longInteger("before", 0, Long.MAX_VALUE);
    if (before.isPresent() == fields.bool("all").orElse(false)) {
      throw fields.invalid("before", "or all=true is required, but not both");
    }
    if (before.isPresent() && partition.isEmpty()) {
      throw fields.invalid("before", "requires \"partition\", because offsets are per partition");
    }
    return Plans.reply(
        fields,
        consent -> {
          var trimRequest =
              new TrimTopic.TrimRequest(fields.text("cluster"), topic, partition, before, consent);
          return Reply.json(200, new TrimResultJson(topic, services.trimTopic().trim(trimRequest)));
        });
  }

  /** {@code DELETE /topic/{name}}: deletes a topic and its records. */
  private Reply delete(Request request) {
    Fields fields = request.fields(Plans.fields("cluster", "force"));
    return Plans.noContent(
        fields,
        consent ->
            services.topics().delete(fields.text("cluster"), request.pathParameter(0), consent));
  }

  /** Parses the cluster and the {@link #SETTING_FIELDS} of a request for the named topic. */
  public static TopicRequest parseTopicRequest(Fields fields, String name) {
    return new TopicRequest(
        fields.text("cluster"),
        name,
        TopicFields.partitions(fields),
        TopicFields.configChange(fields));
  }
}
