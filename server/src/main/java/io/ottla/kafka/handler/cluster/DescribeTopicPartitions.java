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
 * Answers what {@link Metadata} knows of topics, sorted by name and in pages. A page ends at a
 * cursor, at which the next one begins. Stateless.
 */
final class DescribeTopicPartitions implements Handler<DescribeTopicPartitionsRequestData> {
  /** The version of {@link Metadata} that is asked. */
  private static final short METADATA_VERSION = 12;

  /** The most partitions of a page. */
  private static final int LARGEST_PAGE = 2_000;

  @Override
  public Response handle(Call<DescribeTopicPartitionsRequestData> call) {
    DescribeTopicPartitionsRequestData asked = call.body();
    String firstTopic = asked.cursor() == null ? "" : asked.cursor().topicName();
    int firstPartition = asked.cursor() == null ? 0 : Math.max(0, asked.cursor().partitionIndex());
    List<MetadataResponseTopic> topics =
        topics(call).stream()
            .filter(topic -> topic.name().compareTo(firstTopic) >= 0)
            .sorted(Comparator.comparing(MetadataResponseTopic::name))
            .toList();
    int room = Math.clamp(asked.responsePartitionLimit(), 1, LARGEST_PAGE);
    var answer = new DescribeTopicPartitionsResponseData();
    for (MetadataResponseTopic topic : topics) {
      int from = topic.name().equals(firstTopic) ? firstPartition : 0;
      if (room == 0) {
        return new Response.Ready(
            new DescribeTopicPartitionsResponse(answer.setNextCursor(cursor(topic, from))));
      }
      List<MetadataResponsePartition> partitions = topic.partitions();
      int first = Math.min(from, partitions.size());
      int end = Math.min(partitions.size(), first + room);
      answer.topics().add(described(topic, partitions.subList(first, end)));
      if (end < partitions.size()) {
        return new Response.Ready(
            new DescribeTopicPartitionsResponse(answer.setNextCursor(cursor(topic, end))));
      }
      room -= end - first;
    }
    return new Response.Ready(new DescribeTopicPartitionsResponse(answer));
  }

  private static Cursor cursor(MetadataResponseTopic topic, int partition) {
    return new Cursor().setTopicName(topic.name()).setPartitionIndex(partition);
  }

  private static List<MetadataResponseTopic> topics(Call<DescribeTopicPartitionsRequestData> call) {
    List<MetadataRequestTopic> named =
        call.body().topics().stream()
            .map(topic -> new MetadataRequestTopic().setName(topic.name()))
            .toList();
    var request =
        new MetadataRequestData()
            .setTopics(named.isEmpty() ? null : named)
            .setIncludeTopicAuthorizedOperations(true);
    MetadataResponseData known =
        Metadata.answer(new Call<>(METADATA_VERSION, request, call.seat(), call.client()));
    return new ArrayList<>(known.topics());
  }

  private static DescribeTopicPartitionsResponseTopic described(
      MetadataResponseTopic topic, List<MetadataResponsePartition> partitions) {
    return new DescribeTopicPartitionsResponseTopic()
        .setErrorCode(topic.errorCode())
        .setName(topic.name())
        .setTopicId(topic.topicId())
        .setIsInternal(topic.isInternal())
        .setTopicAuthorizedOperations(topic.topicAuthorizedOperations())
        .setPartitions(partitions.stream().map(DescribeTopicPartitions::described).toList());
  }

  private static DescribeTopicPartitionsResponsePartition described(
      MetadataResponsePartition partition) {
    return new DescribeTopicPartitionsResponsePartition()
        .setErrorCode(partition.errorCode())
        .setPartitionIndex(partition.partitionIndex())
        .setLeaderId(partition.leaderId())
        .setLeaderEpoch(partition.leaderEpoch())
        .setReplicaNodes(partition.replicaNodes())
        .setIsrNodes(partition.isrNodes())
        // Java's client fails without these two, although they may be null.
        .setEligibleLeaderReplicas(List.of())
        .setLastKnownElr(List.of())
        .setOfflineReplicas(partition.offlineReplicas());
  }
}
