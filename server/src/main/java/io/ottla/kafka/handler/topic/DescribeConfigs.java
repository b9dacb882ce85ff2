package io.ottla.kafka.handler.topic;

import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.Handler;
import io.ottla.kafka.request.Response;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.admin.ClusterDescription;
import io.ottla.state.metadata.TopicConfig;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResult;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsSynonym;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DescribeConfigsResponse;
import org.jspecify.annotations.Nullable;

/** Describes the settings of topics and queues, and those of the asked broker. Immutable. */
final class DescribeConfigs implements Handler<DescribeConfigsRequestData> {
  /** Kafka's code for a topic, as the kind of resource that has settings. */
  static final byte TOPIC = 2;

  private static final byte BROKER = 4;

  /** Kafka's codes for loggers and clients' metrics, which have no settings here. */
  private static final List<Byte> WITHOUT_SETTINGS = List.of((byte) 8, (byte) 16);

  private final boolean createsOnFirstUse;

  DescribeConfigs(boolean createsOnFirstUse) {
    this.createsOnFirstUse = createsOnFirstUse;
  }

  @Override
  public Response handle(Call<DescribeConfigsRequestData> call) {
    var answer = new DescribeConfigsResponseData();
    // A resource that is named again has no second answer, so that a small request has no huge one.
    for (DescribeConfigsResource resource : new LinkedHashSet<>(call.body().resources())) {
      var result =
          new DescribeConfigsResult()
              .setResourceType(resource.resourceType())
              .setResourceName(resource.resourceName())
              .setErrorMessage(null);
      answer
          .results()
          .add(
              switch (describe(call, resource)) {
                case ServiceResult.Ok<List<DescribeConfigsResourceResult>>(
                        List<DescribeConfigsResourceResult> settings) ->
                    result.setConfigs(chosen(settings, resource.configurationKeys()));
                case ServiceResult.Rejected<List<DescribeConfigsResourceResult>>(
                        ServiceError refusal) ->
                    result
                        .setErrorCode(errorOf(resource, refusal).code())
                        .setErrorMessage(refusal.detail());
              });
    }
    return new Response.Ready(new DescribeConfigsResponse(answer));
  }

  private static Errors errorOf(DescribeConfigsResource resource, ServiceError refusal) {
    return refusal.code() == ErrorCode.FORBIDDEN && resource.resourceType() != TOPIC
        ? Errors.CLUSTER_AUTHORIZATION_FAILED
        : Administration.errorOf(refusal);
  }

  /** Returns the settings of these names. Null, or no name at all, asks for all settings. */
  private static List<DescribeConfigsResourceResult> chosen(
      List<DescribeConfigsResourceResult> settings, @Nullable List<String> names) {
    return names == null || names.isEmpty()
        ? settings
        : settings.stream().filter(setting -> names.contains(setting.name())).toList();
  }

  private ServiceResult<List<DescribeConfigsResourceResult>> describe(
      Call<DescribeConfigsRequestData> call, DescribeConfigsResource resource) {
    if (resource.resourceType() == TOPIC) {
      return ofTopic(call, resource.resourceName());
    }
    if (resource.resourceType() == GroupSettings.GROUP) {
      return ServiceResult.ok(GroupSettings.describe(call, resource.resourceName()));
    }
    if (resource.resourceType() == BROKER) {
      return ofBroker(call, resource.resourceName());
    }
    return WITHOUT_SETTINGS.contains(resource.resourceType())
        ? ServiceResult.ok(List.of())
        : ServiceResult.rejected(ErrorCode.INVALID_REQUEST, "there are no resources of this type");
  }

  private static ServiceResult<List<DescribeConfigsResourceResult>> ofTopic(
      Call<DescribeConfigsRequestData> call, String name) {
    return call.useCases()
        .describeTopics(call.rights())
        .describe(Administration.clusterName(call), name)
        .then(topic -> describeSettings(call, topic.config()));
  }

  private static ServiceResult<List<DescribeConfigsResourceResult>> describeSettings(
      Call<DescribeConfigsRequestData> call, TopicConfig config) {
    return Administration.cluster(call)
        .map(cluster -> SettingValue.of(config, cluster))
        .map(values -> values.stream().map(value -> ofTopic(call.body(), value)).toList());
  }

  private static DescribeConfigsResourceResult ofTopic(
      DescribeConfigsRequestData asked, SettingValue value) {
    TopicSetting setting = value.setting();
    var result =
        new DescribeConfigsResourceResult()
            .setName(setting.name())
            .setValue(value.value())
            .setReadOnly(!setting.isAlterable())
            .setConfigSource(value.source())
            .setConfigType(setting.type().code())
            .setDocumentation(asked.includeDocumentation() ? setting.documentation() : null);
    if (asked.includeSynonyms()) {
      List<DescribeConfigsSynonym> synonyms = new ArrayList<>();
      if (value.source() == SettingValue.CHOSEN) {
        synonyms.add(synonym(setting.name(), value.value(), SettingValue.CHOSEN));
      }
      synonyms.add(synonym(setting.name(), value.usual(), SettingValue.USUAL));
      result.setSynonyms(synonyms);
    }
    return result;
  }

  private static DescribeConfigsSynonym synonym(String name, String value, byte source) {
    return new DescribeConfigsSynonym().setName(name).setValue(value).setSource(source);
  }

  /** Describes the settings of the asked broker, or those that hold for all, which are none. */
  private ServiceResult<List<DescribeConfigsResourceResult>> ofBroker(
      Call<DescribeConfigsRequestData> call, String name) {
    int brokerId = call.seat().brokerId();
    if (!name.isEmpty() && !name.equals(Integer.toString(brokerId))) {
      return ServiceResult.rejected(
          ErrorCode.INVALID_REQUEST, "this is broker %d: ask the other one".formatted(brokerId));
    }
    return Administration.cluster(call)
        .map(
            cluster ->
                name.isEmpty()
                    ? List.of()
                    : BrokerConfigs.of(cluster, brokerId, createsOnFirstUse).stream()
                        .map(DescribeConfigs::ofBroker)
                        .toList());
  }

  private static DescribeConfigsResourceResult ofBroker(BrokerConfigs.BrokerConfig setting) {
    return new DescribeConfigsResourceResult()
        .setName(setting.name())
        .setValue(setting.value())
        .setReadOnly(true)
        .setConfigSource(SettingValue.USUAL)
        .setConfigType(setting.type().code());
  }

  /** What holds for a broker, by the names of Kafka's settings. None can be changed. Stateless. */
  private static final class BrokerConfigs {
    private BrokerConfigs() {}

    /** The value of a setting. */
    record BrokerConfig(String name, SettingType type, String value) {}

    /** Returns the settings of a broker. */
    static List<BrokerConfig> of(
        ClusterDescription cluster, int brokerId, boolean createsOnFirstUse) {
      TopicConfig usual = SettingValue.usualOf(cluster);
      int replicas = cluster.replicationFactor();
      return List.of(
          number("broker.id", brokerId),
          number("node.id", brokerId),
          number("num.partitions", cluster.partitions()),
          number("default.replication.factor", replicas),
          number("offsets.topic.replication.factor", replicas),
          number("min.insync.replicas", replicas / 2 + 1),
          number("message.max.bytes", usual.maxRecordBytes()),
          number("log.segment.bytes", usual.segmentBytes()),
          new BrokerConfig(
              "log.retention.ms", SettingType.LONG, Long.toString(usual.retentionMs())),
          new BrokerConfig(
              "log.retention.bytes", SettingType.LONG, Long.toString(usual.retentionBytes())),
          new BrokerConfig("log.cleanup.policy", SettingType.LIST, usual.cleanupPolicy().text()),
          new BrokerConfig("log.message.timestamp.type", SettingType.STRING, "CreateTime"),
          new BrokerConfig(
              "auto.create.topics.enable",
              SettingType.BOOLEAN,
              Boolean.toString(createsOnFirstUse)),
          new BrokerConfig("delete.topic.enable", SettingType.BOOLEAN, "true"),
          new BrokerConfig("unclean.leader.election.enable", SettingType.BOOLEAN, "false"),
          number("group.min.session.timeout.ms", 6_000),
          number("group.max.session.timeout.ms", 1_800_000),
          number("group.max.size", 1_000));
    }

    private static BrokerConfig number(String name, long value) {
      return new BrokerConfig(name, SettingType.INT, Long.toString(value));
    }
  }
}
