package io.ottla.kafka.handler.topic;

import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.Handler;
import io.ottla.kafka.request.Response;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.admin.ClusterDescription;
import io.ottla.service.admin.ClusterDescription.BrokerDescription;
import io.ottla.service.admin.TopicDescription;
import io.ottla.service.admin.TopicDescription.PartitionDescription;
import io.ottla.service.admin.TopicDescription.ReplicaDescription;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsRequestData.DescribableLogDirTopic;
import org.apache.kafka.common.message.DescribeLogDirsRequestData.DescribableLogDirTopicCollection;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsPartition;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsResult;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsTopic;
import org.apache.kafka.common.requests.DescribeLogDirsResponse;
import org.jspecify.annotations.Nullable;

/** Describes what the asked broker has on its disk. A broker has one directory. Stateless. */
final class DescribeLogDirs implements Handler<DescribeLogDirsRequestData> {
  @Override
  public Response handle(Call<DescribeLogDirsRequestData> call) {
    ServiceResult<DescribeLogDirsResult> described =
        Administration.cluster(call).then(cluster -> describe(call, cluster));
    return new Response.Ready(
        new DescribeLogDirsResponse(
            switch (described) {
              case ServiceResult.Ok<DescribeLogDirsResult>(DescribeLogDirsResult directory) ->
                  new DescribeLogDirsResponseData().setResults(List.of(directory));
              case ServiceResult.Rejected<DescribeLogDirsResult>(ServiceError refusal) ->
                  new DescribeLogDirsResponseData()
                      .setErrorCode(Administration.errorOf(refusal).code());
            }));
  }

  private static ServiceResult<DescribeLogDirsResult> describe(
      Call<DescribeLogDirsRequestData> call, ClusterDescription cluster) {
    return call.useCases()
        .describeTopics(call.rights())
        .describeAll(Administration.clusterName(call))
        .map(topics -> directory(call, cluster.brokers()).setTopics(held(call, topics)));
  }

  private static DescribeLogDirsResult directory(Call<?> call, List<BrokerDescription> brokers) {
    BrokerDescription broker = brokers.get(call.seat().brokerId() - 1);
    var directory = new DescribeLogDirsResult().setLogDir(broker.directory());
    broker
        .space()
        .ifPresent(
            space ->
                directory.setTotalBytes(space.totalBytes()).setUsableBytes(space.usableBytes()));
    return directory;
  }

  private static List<DescribeLogDirsTopic> held(
      Call<DescribeLogDirsRequestData> call, List<TopicDescription> topics) {
    List<DescribeLogDirsTopic> held = new ArrayList<>();
    for (TopicDescription topic : topics) {
      List<DescribeLogDirsPartition> partitions = new ArrayList<>();
      for (PartitionDescription partition : topic.partitions()) {
        if (isAsked(call.body().topics(), topic.name(), partition.partition())) {
          for (ReplicaDescription replica : partition.replicaDetails()) {
            if (call.seat().cluster().advertisedId(replica.broker()) == call.seat().brokerId()) {
              partitions.add(
                  new DescribeLogDirsPartition()
                      .setPartitionIndex(partition.partition())
                      .setPartitionSize(replica.sizeBytes())
                      .setOffsetLag(partition.endOffset() - replica.endOffset()));
              break; // one port may stand for several replicas
            }
          }
        }
      }
      if (!partitions.isEmpty()) {
        held.add(new DescribeLogDirsTopic().setName(topic.name()).setPartitions(partitions));
      }
    }
    return held;
  }

  /** Returns whether a partition is asked for. Null asks for all. */
  private static boolean isAsked(
      @Nullable DescribableLogDirTopicCollection asked, String topic, int partition) {
    if (asked == null) {
      return true;
    }
    DescribableLogDirTopic found = asked.find(topic);
    return found != null && found.partitions().contains(partition);
  }
}
