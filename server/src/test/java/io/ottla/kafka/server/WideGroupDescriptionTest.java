package io.ottla.kafka.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.platform.result.Page;
import io.ottla.platform.result.PageRequest;
import io.ottla.security.authorization.Permissions;
import io.ottla.service.consumer.ConsumerSummary;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests responses that repeat a long list of topics for each member of a group. */
@Tag("merge")
class WideGroupDescriptionTest {
  private static final String GROUP = "wide";
  private static final int MEMBERS = 13;
  private static final List<String> TOPICS =
      IntStream.range(10_000, 20_000).mapToObj(i -> "t" + i).toList();

  @AutoClose private static KafkaClusterFixture cluster;
  @AutoClose private static KafkaServer server;
  @AutoClose private static KafkaListener listener;

  @BeforeAll
  static void joinMembers(@TempDir Path directory) throws IOException {
    cluster = new KafkaClusterFixture(directory);
    server = TestKafkaServers.start(cluster.services(), /* autoCreateTopics= */ false);
    listener = server.listen(cluster.listenerBroker(), 0);
    try (var socket = new KafkaSocket(listener.port())) {
      await().until(() -> join(socket, 0));
      for (int i = 1; i < MEMBERS; i++) {
        assertThat(join(socket, i)).isTrue();
      }
    }
  }

  private static boolean join(KafkaSocket socket, int member) throws IOException {
    var request =
        new ConsumerGroupHeartbeatRequestData()
            .setGroupId(GROUP)
            .setMemberId("member-" + member)
            .setRebalanceTimeoutMs(60_000)
            .setSubscribedTopicNames(TOPICS)
            .setTopicPartitions(List.of());
    return socket.call(1, request).errorCounts().containsKey(Errors.NONE);
  }

  @Test
  void consumerGroupDescribeReturnsTheTopicsOfAllMembers() throws IOException {
    try (var socket = new KafkaSocket(listener.port())) {
      var request = new ConsumerGroupDescribeRequestData().setGroupIds(List.of(GROUP));

      var response = (ConsumerGroupDescribeResponseData) socket.call(0, request).data();

      assertThat(response.groups().getFirst().members())
          .hasSize(MEMBERS)
          .allMatch(member -> member.subscribedTopicNames().equals(TOPICS));
    }
  }

  @Test
  void aPageOfConsumersEndsEarly() {
    List<String> listed = new ArrayList<>();
    Optional<String> key = Optional.empty();
    do {
      Page<ConsumerSummary> page =
          cluster
              .services()
              .describeConsumers(Permissions.ALL)
              .list(Optional.empty(), Optional.empty(), new PageRequest(1_000, key));
      assertThat(page.items().size()).isBetween(1, MEMBERS - 1);
      page.items().forEach(consumer -> listed.add(consumer.memberId()));
      key = page.nextKey();
    } while (key.isPresent());

    assertThat(listed).hasSize(MEMBERS).doesNotHaveDuplicates();
  }
}
