package io.ottla.kafka.handler.topic;

import io.ottla.kafka.request.Api;
import java.util.List;
import org.apache.kafka.common.protocol.ApiKeys;

/** The topic administration APIs. */
public final class TopicApis {
  private TopicApis() {}

  /**
   * Returns the API definitions.
   *
   * @param autoCreateTopics the value to report for {@code auto.create.topics.enable}
   */
  public static List<Api<?>> all(boolean autoCreateTopics) {
    return List.of(
        Api.of(ApiKeys.CREATE_TOPICS, 2, 7, new CreateTopics()),
        Api.of(ApiKeys.DELETE_TOPICS, 1, 6, new DeleteTopics()),
        Api.of(ApiKeys.CREATE_PARTITIONS, 0, 3, new CreatePartitions()),
        Api.ofListing(ApiKeys.DESCRIBE_CONFIGS, 1, 4, new DescribeConfigs(autoCreateTopics)),
        Api.ofListing(ApiKeys.LIST_CONFIG_RESOURCES, 0, 1, new ListConfigResources()),
        Api.of(ApiKeys.ALTER_CONFIGS, 0, 2, new AlterConfigs()),
        Api.of(ApiKeys.INCREMENTAL_ALTER_CONFIGS, 0, 1, new IncrementalAlterConfigs()),
        Api.of(ApiKeys.DELETE_RECORDS, 0, 2, new DeleteRecords()),
        Api.of(ApiKeys.DESCRIBE_LOG_DIRS, 1, 4, Api.withPermits(new DescribeLogDirs())));
  }
}
