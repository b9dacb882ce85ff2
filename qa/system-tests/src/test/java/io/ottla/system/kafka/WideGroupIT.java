package io.ottla.system.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.system.matrix.RawKafkaClient;
import io.ottla.testkit.KafkaCluster;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Subscription;
import org.apache.kafka.clients.consumer.internals.ConsumerProtocol;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData.JoinGroupRequestProtocol;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.SyncGroupResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.utils.Utils;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the figure in {@code docs/reference/limits.md}: with the default memory, a classic group
 * has 1,000 members that subscribe to the same 500 topics, each with two assignors.
 */
@Tag("soak")
class WideGroupIT {
  private static final int MEMBERS = 1_000;

  /** How many members join at once. Real clients retry if a burst exceeds the request memory. */
  private static final int STEP = 50;

  private static final int TIMEOUT_MS = 30 * 60_000;
  private static final String GROUP = "sink";
  private static final List<String> TOPICS =
      IntStream.range(0, 500)
          .mapToObj("cdc.production.inventory.public.table_%04d"::formatted)
          .toList();

  private final List<RawKafkaClient> connections = new ArrayList<>();

  @Test
  void theLeaderReceivesTheSubscriptionsOfAllMembers(@TempDir Path directory) throws Exception {
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
        var cluster = KafkaCluster.start(directory)) {
      RawKafkaClient bootstrap = connect(cluster.firstPort());
      var find = new FindCoordinatorRequestData().setKey(GROUP);
      int port =
          Awaitility.await()
              .until(
                  () -> (FindCoordinatorResponseData) bootstrap.send(3, find).data(),
                  found -> found.errorCode() == 0)
              .port();
      RawKafkaClient leader = connect(port);
      String leaderId = join(leader, 0, "").memberId();

      List<Future<JoinGroupResponseData>> followers = new ArrayList<>();
      for (int i = 1; i < MEMBERS; i++) {
        RawKafkaClient follower = connect(port);
        int member = i;
        followers.add(threads.submit(() -> join(follower, member, "")));
        if (i % STEP == STEP - 1) {
          awaitMembers(leader, i + 1, followers);
        }
      }
      JoinGroupResponseData joined = join(leader, 0, leaderId);

      assertThat(joined.members())
          .map(member -> ByteBuffer.wrap(member.metadata()))
          .map(metadata -> ConsumerProtocol.deserializeSubscription(metadata))
          .allMatch(subscription -> subscription.topics().equals(TOPICS))
          .map(subscription -> subscription.userData().getInt())
          .containsExactlyInAnyOrderElementsOf(IntStream.range(0, MEMBERS).boxed().toList());
      for (Future<JoinGroupResponseData> follower : followers) {
        assertThat(follower.get().generationId()).isEqualTo(joined.generationId());
      }
      var sync =
          new SyncGroupRequestData()
              .setGroupId(GROUP)
              .setMemberId(leaderId)
              .setGenerationId(joined.generationId());
      assertThat(((SyncGroupResponseData) leader.send(3, sync).data()).errorCode()).isZero();
    } finally {
      for (RawKafkaClient connection : connections) {
        connection.close();
      }
    }
  }

  private RawKafkaClient connect(int port) throws IOException {
    connections.add(RawKafkaClient.connect(port));
    return connections.getLast();
  }

  private static void awaitMembers(
      RawKafkaClient connection, int count, List<Future<JoinGroupResponseData>> waiting) {
    Awaitility.await()
        .until(() -> memberCount(connection) == count || waiting.stream().anyMatch(Future::isDone));
    assertThat(waiting).filteredOn(Future::isDone).map(Future::exceptionNow).isEmpty();
  }

  private static int memberCount(RawKafkaClient connection) throws IOException {
    var request = new DescribeGroupsRequestData().setGroups(List.of(GROUP));
    var response = (DescribeGroupsResponseData) connection.send(5, request).data();
    return response.groups().getFirst().members().size();
  }

  private static JoinGroupResponseData join(RawKafkaClient connection, int member, String memberId)
      throws IOException {
    var subscription = new Subscription(TOPICS, ByteBuffer.allocate(4).putInt(0, member));
    byte[] metadata = Utils.toArray(ConsumerProtocol.serializeSubscription(subscription));
    var request =
        new JoinGroupRequestData()
            .setGroupId(GROUP)
            .setMemberId(memberId)
            .setSessionTimeoutMs(TIMEOUT_MS)
            .setRebalanceTimeoutMs(TIMEOUT_MS)
            .setProtocolType(ConsumerProtocol.PROTOCOL_TYPE);
    for (String assignor : List.of("range", "cooperative-sticky")) {
      request
          .protocols()
          .add(new JoinGroupRequestProtocol().setName(assignor).setMetadata(metadata));
    }
    var response = (JoinGroupResponseData) connection.send(3, request).data();
    assertThat(Errors.forCode(response.errorCode())).isEqualTo(Errors.NONE);
    return response;
  }
}
