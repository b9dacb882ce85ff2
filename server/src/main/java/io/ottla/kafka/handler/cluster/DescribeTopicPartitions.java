package io.ottla.kafka.handler.cluster;

import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.Handler;
import io.ottla.kafka.request.Response;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.apache.kafka.common.message.DescribeTopicPartitionsRequestData;
import org.apache.kafka.common.message.DescribeTopicPartitionsResponseData;
import org.apache.kafka.common.message.DescribeTopicPartitionsResponseData.Cursor;
import org.apache.kafka.common.message.DescribeTopicPartitionsResponseData.DescribeTopicPartitionsResponsePartition;
import org.apache.kafka.common.message.DescribeTopicPartitionsResponseData.DescribeTopicPartitionsResponseTopic;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponsePartition;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.requests.DescribeTopicPartitionsResponse;

/**
 * Handles DescribeTopicPartitions, which returns the topics from {@link Metadata} sorted by name
 * and paginated with a cursor. Stateless.
 */
final class DescribeTopicPartitions implements Handler<DescribeTopicPartitionsRequestData> {
  /** The version of the internal {@link Metadata} request. */
  private static final short METADATA_VERSION = 12;

  /** Maximum number of partitions per response. */
  private static final int MAX_PAGE_PARTITIONS = 2_000;

  @Override
  public Response handle(Call<DescribeTopicPartitionsRequestData> call) {
    DescribeTopicPartitionsRequestData request = call.body();
    String firstTopic = request.cursor() == null ? "" : request.cursor().topicName();
    int firstPartition =
        request.cursor() == null ? 0 : Math.max(0, request.cursor().partitionIndex());
    List<MetadataResponseTopic> topics =
        topicMetadata(call).stream()
            .filter(topic -> topic.name().compareTo(firstTopic) >= 0)
            .sorted(Comparator.comparing(MetadataResponseTopic::name))
            .toList();
    int remaining = Math.clamp(request.responsePartitionLimit(), 1, MAX_PAGE_PARTITIONS);
    var response = new DescribeTopicPartitionsResponseData();
    for (MetadataResponseTopic topic : topics) {
      int from = topic.name().equals(firstTopic) ? firstPartition : 0;
      if (remaining == 0) {
        return new Response.Ready(
            new DescribeTopicPartitionsResponse(response.setNextCursor(cursor(topic, from))));
      }
      List<MetadataResponsePartition> partitions = topic.partitions();
      int first = Math.min(from, partitions.size());
      int end = Math.min(partitions.size(), first + remaining);
      response.topics().add(describeTopic(topic, partitions.subList(first, end)));
      if (end < partitions.size()) {
        return new Response.Ready(
            new DescribeTopicPartitionsResponse(response.setNextCursor(cursor(topic, end))));
      }
      remaining -= end - first;
    }
    return new Response.Ready(new DescribeTopicPartitionsResponse(response));
  }

  private static Cursor cursor(MetadataResponseTopic topic, int partition) {
    return new Cursor().setTopicName(topic.name()).setPartitionIndex(partition);
  }

  private static List<MetadataResponseTopic> topicMetadata(
      Call<DescribeTopicPartitionsRequestData> call) {
    List<MetadataRequestTopic> requested =
        call.body().topics().stream()
            .map(topic -> new MetadataRequestTopic().setName(topic.name()))
            .toList();
    var request =
        new MetadataRequestData()
            .setTopics(requested.isEmpty() ? null : requested)
            .setIncludeTopicAuthorizedOperations(true);
    MetadataResponseData metadata =
        Metadata.buildResponse(
            new Call<>(METADATA_VERSION, request, call.broker(), call.client(), call.budget()));
    return new ArrayList<>(metadata.topics());
  }

  private static DescribeTopicPartitionsResponseTopic describeTopic(
      MetadataResponseTopic topic, List<MetadataResponsePartition> partitions) {
    return new DescribeTopicPartitionsResponseTopic()
        .setErrorCode(topic.errorCode())
        .setName(topic.name())
        .setTopicId(topic.topicId())
        .setIsInternal(topic.isInternal())
        .setTopicAuthorizedOperations(topic.topicAuthorizedOperations())
        .setPartitions(
            partitions.stream().map(DescribeTopicPartitions::describePartition).toList());
  }

  private static DescribeTopicPartitionsResponsePartition describePartition(
      MetadataResponsePartition partition) {
    return new DescribeTopicPartitionsResponsePartition()
        .setErrorCode(partition.errorCode())
        .setPartitionIndex(partition.partitionIndex())
        .setLeaderId(partition.leaderId())
        .setLeaderEpoch(partition.leaderEpoch())
        .setReplicaNodes(partition.replicaNodes())
        .setIsrNodes(partition.isrNodes())
        // These two fields are nullable, but the Java client fails on null.
        .setEligibleLeaderReplicas(List.of())
        .setLastKnownElr(List.of())
        .setOfflineReplicas(partition.offlineReplicas());
  }
}
