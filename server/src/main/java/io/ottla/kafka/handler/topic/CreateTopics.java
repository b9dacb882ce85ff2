package io.ottla.kafka.handler.topic;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.toList;

import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.Handler;
import io.ottla.kafka.request.Response;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.admin.ClusterDescription;
import io.ottla.service.admin.TopicDescription;
import io.ottla.service.admin.Topics;
import io.ottla.state.metadata.TopicConfig;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.stream.IntStream;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopicConfig;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.CreateTopicsResponseData.CreatableTopicConfigs;
import org.apache.kafka.common.message.CreateTopicsResponseData.CreatableTopicResult;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.CreateTopicsResponse;

/**
 * Creates topics, and answers once they can be written. The number of replicas is the cluster's,
 * whatever smaller or larger number is asked for. Of an assignment of replicas, only the number of
 * partitions counts. Stateless.
 */
final class CreateTopics implements Handler<CreateTopicsRequestData> {
  /** What clients write to leave a number to the cluster. */
  private static final int UNSPECIFIED = -1;

  @Override
  public Response handle(Call<CreateTopicsRequestData> call) {
    CreateTopicsRequestData asked = call.body();
    long deadlineNanos = Administration.deadlineNanos(asked.timeoutMs());
    ServiceResult<ClusterDescription> cluster = Administration.cluster(call);
    Map<String, List<CreatableTopic>> byName =
        asked.topics().stream()
            .collect(groupingBy(CreatableTopic::name, LinkedHashMap::new, toList()));
    List<CreatableTopicResult> results =
        Administration.together(
            byName.values(),
            same ->
                resultOf(
                    same.size() > 1
                        ? Administration.twice()
                        : System.nanoTime() > deadlineNanos
                            ? Administration.timedOut()
                            : make(call, cluster, same.getFirst()),
                    same.getFirst()));
    var answer = new CreateTopicsResponseData();
    answer.topics().addAll(results);
    return new Response.Ready(new CreateTopicsResponse(answer));
  }

  private static CreatableTopicResult resultOf(
      ServiceResult<CreatableTopicResult> made, CreatableTopic topic) {
    return switch (made) {
      case ServiceResult.Ok<CreatableTopicResult>(CreatableTopicResult result) -> result;
      case ServiceResult.Rejected<CreatableTopicResult>(ServiceError refusal) ->
          refused(topic, Administration.errorOf(refusal), refusal.detail());
    };
  }

  private static CreatableTopicResult refused(CreatableTopic topic, Errors error, String message) {
    return new CreatableTopicResult()
        .setName(topic.name())
        .setErrorCode(error.code())
        .setErrorMessage(message);
  }

  private static ServiceResult<CreatableTopicResult> make(
      Call<CreateTopicsRequestData> call,
      ServiceResult<ClusterDescription> described,
      CreatableTopic topic) {
    return Administration.operable(call, topic.name())
        .then(_ -> described)
        .then(cluster -> validateAndCreate(call, cluster, topic));
  }

  private static ServiceResult<CreatableTopicResult> validateAndCreate(
      Call<CreateTopicsRequestData> call, ClusterDescription cluster, CreatableTopic topic) {
    Optional<CreatableTopicResult> rejected = impossible(cluster, topic);
    if (rejected.isPresent()) {
      return ServiceResult.ok(rejected.get());
    }
    return settings(cluster, topic).then(config -> make(call, cluster, topic, config));
  }

  /** Returns the answer to a request that wants replicas or partitions as they cannot be. */
  private static Optional<CreatableTopicResult> impossible(
      ClusterDescription cluster, CreatableTopic topic) {
    int brokers = cluster.brokers().size();
    int replicas = topic.replicationFactor();
    int assigned = topic.assignments().size();
    if (assigned > 0 && (replicas != UNSPECIFIED || topic.numPartitions() != UNSPECIFIED)) {
      return Optional.of(
          refused(
              topic,
              Errors.INVALID_REQUEST,
              "with an assignment, the numbers of partitions and replicas must be -1"));
    }
    if (!IntStream.range(0, assigned).allMatch(p -> topic.assignments().find(p) != null)) {
      return Optional.of(
          refused(
              topic,
              Errors.INVALID_REPLICA_ASSIGNMENT,
              "the partitions must be numbered from 0 without a gap"));
    }
    if (replicas != UNSPECIFIED && (replicas < 1 || replicas > brokers)) {
      return Optional.of(
          refused(
              topic,
              Errors.INVALID_REPLICATION_FACTOR,
              "the replication factor must be 1 to %d, the number of brokers, or -1"
                  .formatted(brokers)));
    }
    return Optional.empty();
  }

  private static ServiceResult<TopicConfig> settings(
      ClusterDescription cluster, CreatableTopic topic) {
    ServiceResult<TopicConfig> config = ServiceResult.ok(SettingValue.usualOf(cluster));
    for (CreatableTopicConfig setting : topic.configs()) {
      // Kafka's clients write null for a value that the cluster is to choose.
      if (setting.value() != null) {
        config = config.then(before -> TopicSettings.set(before, setting.name(), setting.value()));
      }
    }
    return config;
  }

  private static ServiceResult<CreatableTopicResult> make(
      Call<CreateTopicsRequestData> call,
      ClusterDescription cluster,
      CreatableTopic topic,
      TopicConfig config) {
    Topics topics = call.useCases().topics();
    int partitions =
        topic.assignments().isEmpty() ? topic.numPartitions() : topic.assignments().size();
    var request =
        new Topics.TopicRequest(
            Administration.clusterName(call),
            topic.name(),
            partitions == UNSPECIFIED ? OptionalInt.empty() : OptionalInt.of(partitions),
            OptionalDouble.of(config.retentionHours()),
            OptionalLong.of(config.retentionBytes()),
            OptionalLong.of(config.segmentBytes()),
            Optional.of(config.compression()),
            Optional.of(config.cleanupPolicy()),
            OptionalInt.of(config.maxRecordBytes()),
            Optional.of(config.timestampType()));
    if (call.body().validateOnly()) {
      return topics
          .validateCreate(request)
          .map(plan -> made(cluster, topic, plan.partitions(), plan.config()));
    }
    return topics
        .create(request)
        .then(
            (TopicDescription created) ->
                ServiceResult.ok(
                    made(cluster, topic, created.partitions().size(), created.config())
                        .setTopicId(Administration.kafkaId(created.topicId()))));
  }

  private static CreatableTopicResult made(
      ClusterDescription cluster, CreatableTopic topic, int partitions, TopicConfig config) {
    return new CreatableTopicResult()
        .setName(topic.name())
        .setErrorMessage(null)
        .setNumPartitions(partitions)
        .setReplicationFactor((short) cluster.replicationFactor())
        .setConfigs(
            SettingValue.of(config, cluster).stream()
                .map(
                    value ->
                        new CreatableTopicConfigs()
                            .setName(value.setting().name())
                            .setValue(value.value())
                            .setReadOnly(!value.setting().isAlterable())
                            .setConfigSource(value.source()))
                .toList());
  }
}
