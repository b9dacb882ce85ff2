package io.ottla.kafka.handler.topic;

import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.Handler;
import io.ottla.kafka.request.Response;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import io.ottla.service.admin.ClusterDescription;
import io.ottla.service.admin.TopicDescription;
import io.ottla.state.metadata.SettingType;
import io.ottla.state.metadata.TopicConfig;
import io.ottla.state.metadata.TopicSetting;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResult;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsSynonym;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.common.requests.DescribeConfigsResponse;
import org.jspecify.annotations.Nullable;

/** Handles DescribeConfigs for topics, queues and the listener's broker. Immutable. */
final class DescribeConfigs implements Handler<DescribeConfigsRequestData> {
  /** Kafka's config resource type for topics. */
  static final byte TOPIC = 2;

  static final byte BROKER = 4;
  static final byte BROKER_LOGGER = 8;
  static final byte CLIENT_METRICS = 16;

  /** The resource types for broker loggers and client metrics, which have no configs in Ottla. */
  private static final List<Byte> TYPES_WITHOUT_CONFIGS = List.of(BROKER_LOGGER, CLIENT_METRICS);

  /** Estimated heap size of one config in a response, with a synonym. */
  private static final int CONFIG_BYTES = 160;

  private final boolean autoCreateTopics;

  DescribeConfigs(boolean autoCreateTopics) {
    this.autoCreateTopics = autoCreateTopics;
  }

  @Override
  public Response handle(Call<DescribeConfigsRequestData> call) {
    var response = new DescribeConfigsResponseData();
    // Deduplicate resources, so that a small request cannot produce a huge response.
    for (DescribeConfigsResource resource : Administration.distinct(call.body().resources())) {
      call.budget().step();
      var result =
          new DescribeConfigsResult()
              .setResourceType(resource.resourceType())
              .setResourceName(resource.resourceName())
              .setErrorMessage(null);
      try {
        result.setConfigs(filterByName(describe(call, resource), resource.configurationKeys()));
      } catch (ServiceException e) {
        ApiError error =
            resource.resourceType() == TOPIC
                ? Administration.errorOf(e)
                : Administration.errorOf(e, Errors.CLUSTER_AUTHORIZATION_FAILED);
        result.setErrorCode(error.error().code()).setErrorMessage(error.message());
      }
      response.results().add(result);
      call.budget().reserve((long) CONFIG_BYTES * result.configs().size());
    }
    return new Response.Ready(new DescribeConfigsResponse(response));
  }

  /** Returns the configs with the given names, or all configs if the list is null or empty. */
  private static List<DescribeConfigsResourceResult> filterByName(
      List<DescribeConfigsResourceResult> settings, @Nullable List<String> names) {
    return names == null || names.isEmpty()
        ? settings
        : settings.stream().filter(setting -> names.contains(setting.name())).toList();
  }

  private List<DescribeConfigsResourceResult> describe(
      Call<DescribeConfigsRequestData> call, DescribeConfigsResource resource) {
    if (resource.resourceType() == TOPIC) {
      return describeTopic(call, resource.resourceName());
    }
    if (resource.resourceType() == ShareGroupConfigs.GROUP) {
      return ShareGroupConfigs.describe(call, resource.resourceName());
    }
    if (resource.resourceType() == BROKER) {
      return describeBroker(call, resource.resourceName());
    }
    if (!TYPES_WITHOUT_CONFIGS.contains(resource.resourceType())) {
      throw new ServiceException(ErrorCode.INVALID_REQUEST, "unsupported resource type");
    }
    return List.of();
  }

  private static List<DescribeConfigsResourceResult> describeTopic(
      Call<DescribeConfigsRequestData> call, String name) {
    TopicDescription topic =
        call.services()
            .describeTopics(call.permissions())
            .describe(Administration.clusterName(call), name);
    List<SettingValue> values =
        SettingValue.of(topic.config(), Administration.describeCluster(call));
    return values.stream().map(value -> topicConfigEntry(call.body(), value)).toList();
  }

  private static DescribeConfigsResourceResult topicConfigEntry(
      DescribeConfigsRequestData request, SettingValue value) {
    TopicSetting setting = value.setting();
    var result =
        new DescribeConfigsResourceResult()
            .setName(setting.kafkaName())
            .setValue(value.value())
            .setReadOnly(value.isReadOnly())
            .setConfigSource(value.source())
            .setConfigType(setting.type().code())
            .setDocumentation(request.includeDocumentation() ? value.documentation() : null);
    if (request.includeSynonyms()) {
      List<DescribeConfigsSynonym> synonyms = new ArrayList<>();
      if (value.source() == SettingValue.DYNAMIC_TOPIC_CONFIG) {
        synonyms.add(
            synonym(setting.kafkaName(), value.value(), SettingValue.DYNAMIC_TOPIC_CONFIG));
      }
      synonyms.add(synonym(setting.kafkaName(), value.defaultValue(), SettingValue.DEFAULT_CONFIG));
      result.setSynonyms(synonyms);
    }
    return result;
  }

  private static DescribeConfigsSynonym synonym(String name, String value, byte source) {
    return new DescribeConfigsSynonym().setName(name).setValue(value).setSource(source);
  }

  /**
   * Describes the listener's broker. An empty name selects the cluster-wide dynamic defaults, of
   * which there are none.
   */
  private List<DescribeConfigsResourceResult> describeBroker(
      Call<DescribeConfigsRequestData> call, String name) {
    int brokerId = call.broker().brokerId();
    if (!name.isEmpty() && !name.equals(Integer.toString(brokerId))) {
      throw new ServiceException(
          ErrorCode.INVALID_REQUEST,
          "this is broker %d; send the request to the broker being described".formatted(brokerId));
    }
    ClusterDescription cluster = Administration.describeCluster(call);
    return name.isEmpty()
        ? List.of()
        : BrokerConfigs.of(cluster, brokerId, autoCreateTopics).stream()
            .map(DescribeConfigs::brokerConfigEntry)
            .toList();
  }

  private static DescribeConfigsResourceResult brokerConfigEntry(
      BrokerConfigs.BrokerConfig setting) {
    return new DescribeConfigsResourceResult()
        .setName(setting.name())
        .setValue(setting.value())
        .setReadOnly(true)
        .setConfigSource(SettingValue.DEFAULT_CONFIG)
        .setConfigType(setting.type().code());
  }

  /** Describes a broker's behavior as read-only Kafka broker configs. Stateless. */
  private static final class BrokerConfigs {
    private BrokerConfigs() {}

    /** A config entry. */
    record BrokerConfig(String name, SettingType type, String value) {}

    /** Returns all configs of a broker. */
    static List<BrokerConfig> of(
        ClusterDescription cluster, int brokerId, boolean autoCreateTopics) {
      TopicConfig defaults = TopicConfig.defaults(cluster.retentionHours());
      int replicas = cluster.replicationFactor();
      return List.of(
          intConfig("broker.id", brokerId),
          intConfig("node.id", brokerId),
          intConfig("num.partitions", cluster.partitions()),
          intConfig("default.replication.factor", replicas),
          intConfig("offsets.topic.replication.factor", replicas),
          intConfig("min.insync.replicas", replicas / 2 + 1),
          topicDefault("message.max.bytes", TopicSetting.MAX_MESSAGE_BYTES, defaults),
          topicDefault("log.segment.bytes", TopicSetting.SEGMENT_BYTES, defaults),
          topicDefault("log.retention.ms", TopicSetting.RETENTION_MS, defaults),
          topicDefault("log.retention.bytes", TopicSetting.RETENTION_BYTES, defaults),
          topicDefault("log.cleanup.policy", TopicSetting.CLEANUP_POLICY, defaults),
          topicDefault("log.message.timestamp.type", TopicSetting.MESSAGE_TIMESTAMP_TYPE, defaults),
          new BrokerConfig(
              "auto.create.topics.enable", SettingType.BOOLEAN, Boolean.toString(autoCreateTopics)),
          new BrokerConfig("delete.topic.enable", SettingType.BOOLEAN, "true"),
          new BrokerConfig("unclean.leader.election.enable", SettingType.BOOLEAN, "false"),
          intConfig("group.min.session.timeout.ms", 6_000),
          intConfig("group.max.session.timeout.ms", 1_800_000),
          intConfig("group.max.size", 1_000));
    }

    private static BrokerConfig topicDefault(
        String name, TopicSetting setting, TopicConfig defaults) {
      return new BrokerConfig(name, setting.type(), defaults.text(setting));
    }

    private static BrokerConfig intConfig(String name, long value) {
      return new BrokerConfig(name, SettingType.INT, Long.toString(value));
    }
  }
}
