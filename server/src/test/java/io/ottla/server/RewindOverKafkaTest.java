package io.ottla.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.runtime.cluster.Cluster;
import io.ottla.driver.BucketDirectories;
import io.ottla.driver.FreePorts;
import io.ottla.kafka.server.KafkaSocket;
import java.nio.file.Path;
import java.util.UUID;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData.JoinGroupRequestProtocol;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareFetchRequestData.FetchPartition;
import org.apache.kafka.common.message.ShareFetchRequestData.FetchTopic;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Rewinds a cluster while requests of Kafka clients wait for longer than the test may take. */
@Tag("merge")
class RewindOverKafkaTest {
  private static final int WAIT_MS = 1_800_000;

  private int port;

  @Test
  void waitingJoinAndShareFetchGetRetriableErrors(@TempDir Path directory) throws Exception {
    port = FreePorts.find(1).getFirst();
    Path bucket = directory.resolve("bucket");
    BucketDirectories.initialize(bucket);
    try (var server =
        InProcessServer.start(
            directory.resolve("data"), "--bucket=" + bucket, "--kafka-port=" + port)) {
      server.post("/cluster", "{'name':'c','num_brokers':1}").expect(201);
      server.post("/topic", "{'name':'t','partitions':1}").expect(201);
      server.post("/queue", "{'name':'q','topics':['t']}").expect(201);
      String time = server.post("/cluster/c/backup", "{}").expect(200).required("time").asString();
      Future<AbstractResponse> fetch =
          startShareFetch(server.wiring().deployment.onlineClusters().getFirst());
      Future<AbstractResponse> join = startJoin();

      server.restore("cluster=c&rewind=true&at=" + time, "{}").expect(201);

      // That depends on whether the old coordinator has stopped yet. Clients retry after either.
      assertThat(join.get().errorCounts().keySet())
          .singleElement()
          .isIn(Errors.COORDINATOR_LOAD_IN_PROGRESS, Errors.NOT_COORDINATOR);
      assertThat(fetch.get().errorCounts()).containsKey(Errors.NOT_LEADER_OR_FOLLOWER);
    }
  }

  private Future<AbstractResponse> startShareFetch(Cluster cluster) {
    UUID id = cluster.view().topic("t").orElseThrow().id();
    var topic =
        new FetchTopic()
            .setTopicId(new Uuid(id.getMostSignificantBits(), id.getLeastSignificantBits()));
    topic.partitions().add(new FetchPartition());
    var request = new ShareFetchRequestData().setGroupId("q").setMemberId("m").setMaxRecords(1);
    request.topics().add(topic);
    Future<AbstractResponse> response = start(2, request.setMaxWaitMs(WAIT_MS));
    await().until(() -> cluster.waiters().hasWaiters(_ -> true));
    return response;
  }

  /** A second member waits for the first one, which never joins again. */
  private Future<AbstractResponse> startJoin() throws Exception {
    var request = new JoinGroupRequestData().setGroupId("g").setProtocolType("test");
    request.setSessionTimeoutMs(WAIT_MS).setRebalanceTimeoutMs(WAIT_MS);
    request.protocols().add(new JoinGroupRequestProtocol().setName("any"));
    var first = (JoinGroupResponseData) start(3, request).get().data();
    Future<AbstractResponse> second = start(3, request);
    var heartbeat = new HeartbeatRequestData().setGroupId("g").setMemberId(first.memberId());
    heartbeat.setGenerationId(first.generationId());
    await()
        .until(() ->
            start(3, heartbeat).get().errorCounts().containsKey(Errors.REBALANCE_IN_PROGRESS));
    return second;
  }

  private Future<AbstractResponse> start(int version, ApiMessage request) {
    var response =
        new FutureTask<>(() -> {
          try (var socket = new KafkaSocket(port)) {
            return socket.call(version, request);
          }
        });
    Thread.startVirtualThread(response);
    return response;
  }
}
