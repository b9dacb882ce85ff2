package io.ottla.kafka.handler.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.kafka.server.KafkaClients;
import io.ottla.testkit.Seeds;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.RoundRobinAssignor;
import org.apache.kafka.clients.consumer.StickyAssignor;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests consumer groups of the Kafka Java consumer while members join and leave, and the
 * coordinator crashes. A crash can lose a member's request to leave, so sessions are short. The
 * assertions also hold if a live member's session expires.
 */
@Tag("merge")
class ConsumerGroupChurnTest {
  private static final int PARTITIONS = 6;
  private static final Duration POLL_TIMEOUT = Duration.ofMillis(100);

  @AutoClose private static GroupClusterFixture fixture;

  @BeforeAll
  static void open(@TempDir Path directory) throws IOException {
    fixture = new GroupClusterFixture(directory, 3);
    fixture.createTopic("t", PARTITIONS);
    for (int i = 0; i < PARTITIONS; i++) {
      fixture.publish("t", i, 0, 50);
    }
  }

  /** The system test {@code KafkaGroupsIT} covers the other assignors. */
  @ParameterizedTest
  @ValueSource(classes = {RoundRobinAssignor.class, StickyAssignor.class})
  void classicProtocolKeepsOwnershipExclusiveAndCommitsDurableUnderChurn(Class<?> assignor)
      throws Exception {
    runMembershipChurn(
        "random-" + assignor.getSimpleName(),
        Map.of(
            ConsumerConfig.PARTITION_ASSIGNMENT_STRATEGY_CONFIG,
            assignor.getName(),
            ConsumerConfig.SESSION_TIMEOUT_MS_CONFIG,
            6_000,
            ConsumerConfig.HEARTBEAT_INTERVAL_MS_CONFIG,
            300));
  }

  @Test
  void consumerProtocolKeepsOwnershipExclusiveAndCommitsDurableUnderChurn() throws Exception {
    runMembershipChurn("random-newer", Map.of(ConsumerConfig.GROUP_PROTOCOL_CONFIG, "consumer"));
  }

  private static KafkaConsumer<String, String> consumer(
      String group, Map<String, Object> overrides) {
    Map<String, Object> settings = KafkaClients.config(fixture.bootstrapServers(), overrides);
    settings.put(ConsumerConfig.GROUP_ID_CONFIG, group);
    settings.put(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "earliest");
    settings.put(ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG, false);
    settings.put(ConsumerConfig.MAX_POLL_RECORDS_CONFIG, 1);
    settings.put(ConsumerConfig.MAX_POLL_INTERVAL_MS_CONFIG, 20_000);
    settings.put(ConsumerConfig.METADATA_MAX_AGE_CONFIG, 2_000);
    return new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
  }

  private static void runMembershipChurn(String group, Map<String, Object> settings)
      throws Exception {
    long seed = Seeds.current();
    OwnershipTracker tracker = new OwnershipTracker();
    AtomicBoolean stopped = new AtomicBoolean();
    try (ExecutorService executor = Executors.newCachedThreadPool()) {
      List<Future<?>> members = new ArrayList<>();
      for (int i = 0; i < 4; i++) {
        Random random = new Random(seed + i);
        members.add(
            executor.submit(() -> {
              while (!stopped.get()) {
                runMember(group, settings, random, tracker, stopped);
              }
              return null;
            }));
      }
      for (int i = 0; i < 2; i++) {
        tracker.awaitCommits();
        fixture.crashCoordinator(group);
      }
      tracker.awaitCommits();
      stopped.set(true);
      for (Future<?> member : members) {
        member.get();
      }
    } catch (ExecutionException e) {
      throw new AssertionError("seed " + seed, e);
    }
    assertThat(tracker.committed).isNotEmpty();
    try (Admin admin = Admin.create(KafkaClients.config(fixture.bootstrapServers()))) {
      Map<TopicPartition, OffsetAndMetadata> stored =
          admin.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata().get();
      tracker.committed.forEach((partition, offset) ->
          assertThat(stored.get(partition).offset())
              .as("commit of %s, seed %d", partition, seed)
              .isGreaterThanOrEqualTo(offset));
    }
  }

  /**
   * Runs one consumer that joins the group, polls and commits a random number of times, and leaves.
   */
  private static void runMember(
      String group,
      Map<String, Object> settings,
      Random random,
      OwnershipTracker tracker,
      AtomicBoolean stopped) {
    try (var consumer = consumer(group, settings)) {
      consumer.subscribe(List.of("t"), tracker.listener(consumer));
      int polls = 5 + random.nextInt(60);
      for (int i = 0; i < polls && !stopped.get(); i++) {
        consumer.poll(POLL_TIMEOUT);
        Map<TopicPartition, OffsetAndMetadata> positions = new HashMap<>();
        for (TopicPartition partition : consumer.assignment()) {
          positions.put(partition, new OffsetAndMetadata(consumer.position(partition)));
        }
        try {
          consumer.commitSync(positions);
          positions.forEach((p, o) -> tracker.committed.merge(p, o.offset(), Math::max));
          tracker.commitCount.addAndGet(positions.size());
        } catch (CommitFailedException | RebalanceInProgressException | RetriableException e) {
          // The group has rebalanced without this member, which rejoins on its next poll.
        }
      }
    }
  }

  /** Tracks committed offsets and the owner of each partition in each generation. Thread-safe. */
  private static final class OwnershipTracker {
    private final Map<String, String> owners = new ConcurrentHashMap<>();
    private final Map<TopicPartition, Long> committed = new ConcurrentHashMap<>();
    private final AtomicInteger commitCount = new AtomicInteger();

    /** Waits until the members have committed more than 30 further offsets. */
    void awaitCommits() {
      int before = commitCount.get();
      await().until(() -> commitCount.get() > before + 30);
    }

    ConsumerRebalanceListener listener(KafkaConsumer<String, String> consumer) {
      return new ConsumerRebalanceListener() {
        @Override
        public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
          int generation = consumer.groupMetadata().generationId();
          String member = consumer.groupMetadata().memberId();
          for (TopicPartition partition : consumer.assignment()) {
            String previous = owners.putIfAbsent(generation + ":" + partition, member);
            assertThat(previous == null || previous.equals(member))
                .as("%s in generation %d: %s, %s", partition, generation, previous, member)
                .isTrue();
          }
        }

        @Override
        public void onPartitionsRevoked(Collection<TopicPartition> partitions) {}
      };
    }
  }
}
