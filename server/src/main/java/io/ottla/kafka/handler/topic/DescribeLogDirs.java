package io.ottla.kafka.handler.topic;

import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.Handler;
import io.ottla.kafka.request.Response;
import io.ottla.platform.result.ServiceException;
import io.ottla.service.admin.ClusterDescription;
import io.ottla.service.admin.ClusterDescription.BrokerDescription;
import io.ottla.service.admin.TopicDescription;
import io.ottla.service.admin.TopicDescription.PartitionDescription;
import io.ottla.service.admin.TopicDescription.ReplicaDescription;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.IntPredicate;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsRequestData.DescribableLogDirTopic;
import org.apache.kafka.common.message.DescribeLogDirsRequestData.DescribableLogDirTopicCollection;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsPartition;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsResult;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsTopic;
import org.apache.kafka.common.requests.DescribeLogDirsResponse;
import org.jspecify.annotations.Nullable;

/**
 * Handles DescribeLogDirs for the listener's broker. Each broker has one log directory. Stateless.
 */
final class DescribeLogDirs implements Handler<DescribeLogDirsRequestData> {
  @Override
  public Response handle(Call<DescribeLogDirsRequestData> call) {
    var response = new DescribeLogDirsResponseData();
    try {
      ClusterDescription cluster = Administration.describeCluster(call);
      List<TopicDescription> topics =
          call.services()
              .describeTopics(call.permissions())
              .describeAll(Administration.clusterName(call));
      response
          .results()
          .add(describeDirectory(call, cluster.brokers()).setTopics(hostedTopics(call, topics)));
    } catch (ServiceException e) {
      response.setErrorCode(Administration.errorOf(e).error().code());
    }
    return new Response.Ready(new DescribeLogDirsResponse(response));
  }

  private static DescribeLogDirsResult describeDirectory(
      Call<?> call, List<BrokerDescription> brokers) {
    BrokerDescription broker = brokers.get(call.broker().brokerId() - 1);
    var directory = new DescribeLogDirsResult().setLogDir(broker.directory());
    broker
        .space()
        .ifPresent(space ->
            directory.setTotalBytes(space.totalBytes()).setUsableBytes(space.usableBytes()));
    return directory;
  }

  private static List<DescribeLogDirsTopic> hostedTopics(
      Call<DescribeLogDirsRequestData> call, List<TopicDescription> topics) {
    Function<String, IntPredicate> selection = selection(call.body().topics());
    List<DescribeLogDirsTopic> hosted = new ArrayList<>();
    for (TopicDescription topic : topics) {
      call.budget().step();
      IntPredicate isRequested = selection.apply(topic.name());
      List<DescribeLogDirsPartition> partitions = new ArrayList<>();
      for (PartitionDescription partition : topic.partitions()) {
        if (isRequested.test(partition.partition())) {
          call.budget().reserveElements(1);
          for (ReplicaDescription replica : partition.replicaDetails()) {
            if (call.broker().cluster().advertisedId(replica.broker())
                == call.broker().brokerId()) {
              partitions.add(
                  new DescribeLogDirsPartition()
                      .setPartitionIndex(partition.partition())
                      .setPartitionSize(replica.localBytes())
                      .setOffsetLag(partition.endOffset() - replica.endOffset()));
              break; // one listener may represent several replicas
            }
          }
        }
      }
      if (!partitions.isEmpty()) {
        hosted.add(new DescribeLogDirsTopic().setName(topic.name()).setPartitions(partitions));
      }
    }
    return hosted;
  }

  /** Returns the requested partitions by topic name. A null topic collection selects all. */
  private static Function<String, IntPredicate> selection(
      @Nullable DescribableLogDirTopicCollection requestedTopics) {
    if (requestedTopics == null) {
      return _ -> _ -> true;
    }
    Map<String, Set<Integer>> byTopic = new HashMap<>();
    for (DescribableLogDirTopic topic : requestedTopics) {
      byTopic.computeIfAbsent(topic.topic(), _ -> new HashSet<>()).addAll(topic.partitions());
    }
    return topic -> byTopic.getOrDefault(topic, Set.of())::contains;
  }
}
