package io.ottla.system.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.system.SharedServer;
import io.ottla.testkit.KafkaCluster;
import io.ottla.testkit.Seeds;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.CloseOptions.GroupMembershipOperation;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.errors.WakeupException;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests groups of Kafka Java consumers whose members join, leave and time out. Use {@code
 * -Dottla.rounds=200} for more membership changes.
 *
 * <p>No partition ever has two owners, and no record is skipped.
 */
@Tag("merge")
class KafkaGroupsIT {
  private static final int PARTITIONS = 6;

  @RegisterExtension private static final SharedServer SHARED = new SharedServer();

  private static KafkaCluster cluster;

  private final int rounds = Integer.getInteger("ottla.rounds", 4);
  private final long seed = Seeds.current();
  private final SplittableRandom random = new SplittableRandom(seed);
  private final List<Member> members = new ArrayList<>();

  /** Number of deliveries to any member, by record value. */
  private final Map<String, Integer> deliveryCounts = new ConcurrentHashMap<>();

  @BeforeAll
  static void setUp() {
    cluster = SHARED.cluster();
  }

  @ParameterizedTest
  @ValueSource(strings = {"RangeAssignor", "CooperativeStickyAssignor"})
  void eachPartitionHasOneOwnerAndNoRecordIsMissed(String assignor)
      throws IOException, InterruptedException {
    String topic = assignor.toLowerCase(Locale.ROOT);
    cluster.createTopic(topic, PARTITIONS);
    int sent = 0;
    try (KafkaProducer<byte[], byte[]> producer = Clients.producer(cluster, Map.of())) {
      for (int round = 0; round < rounds; round++) {
        if (members.size() < 2 || (random.nextInt(3) > 0 && members.size() < 5)) {
          members.add(new Member(topic, assignor));
        } else {
          members.remove(random.nextInt(members.size())).leave(random.nextBoolean());
        }
        for (int i = 0; i < 100; i++) {
          byte[] value = Integer.toString(sent++).getBytes(StandardCharsets.US_ASCII);
          var _ = producer.send(new ProducerRecord<>(topic, value));
        }
        producer.flush();
        awaitOneOwnerPerPartition(round);
      }
      int totalSent = sent;
      Awaitility.await("all records are consumed, seed " + seed)
          .until(() -> deliveryCounts.size() == totalSent);
    } finally {
      for (Member member : members) {
        member.leave(true);
      }
    }
    System.out.printf(
        "%s, seed %d: %d membership changes, %d records%n", assignor, seed, rounds, sent);
  }

  private void awaitOneOwnerPerPartition(int round) {
    Awaitility.await("round " + round + ", seed " + seed)
        .pollInterval(Duration.ofMillis(20))
        .untilAsserted(() -> {
          Map<Integer, Integer> ownerCounts = new TreeMap<>();
          Set<Integer> assignmentSizes = new TreeSet<>();
          for (Member member : members) {
            member.assignedPartitions.forEach(
                partition -> ownerCounts.merge(partition, 1, Integer::sum));
            assignmentSizes.add(member.assignedPartitions.size());
          }
          assertThat(ownerCounts)
              .hasSize(PARTITIONS)
              .allSatisfy((_, count) -> assertThat(count).isOne());
          assertThat(assignmentSizes).doesNotContain(0);
        });
  }

  /** A consumer that runs on its own thread and commits the records it has processed. */
  private final class Member {
    private final KafkaConsumer<byte[], byte[]> consumer;
    private final Thread thread = new Thread(this::run, "member");
    private volatile boolean leaving;
    private volatile boolean skipLeaveGroup;
    private volatile Set<Integer> assignedPartitions = Set.of();

    Member(String topic, String assignor) {
      Map<String, Object> settings = new HashMap<>();
      settings.put(ConsumerConfig.GROUP_ID_CONFIG, "group-of-" + topic);
      settings.put(ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG, false);
      settings.put(ConsumerConfig.SESSION_TIMEOUT_MS_CONFIG, 6_000);
      settings.put(ConsumerConfig.HEARTBEAT_INTERVAL_MS_CONFIG, 300);
      settings.put(
          ConsumerConfig.PARTITION_ASSIGNMENT_STRATEGY_CONFIG,
          "org.apache.kafka.clients.consumer." + assignor);
      consumer = Clients.consumer(cluster, settings);
      consumer.subscribe(List.of(topic));
      thread.start();
    }

    private void run() {
      try {
        while (!leaving) {
          ConsumerRecords<byte[], byte[]> records = consumer.poll(Duration.ofMillis(100));
          assignedPartitions = partitions(consumer.assignment());
          records.forEach(record ->
              deliveryCounts.merge(
                  new String(record.value(), StandardCharsets.US_ASCII), 1, Integer::sum));
          if (!records.isEmpty()) {
            try {
              consumer.commitSync();
            } catch (CommitFailedException | RebalanceInProgressException e) {
              // The group is rebalancing. A new owner will process these records again.
            }
          }
        }
      } catch (WakeupException e) {
        // Woken up by leave().
      } finally {
        assignedPartitions = Set.of();
        consumer.close(
            CloseOptions.groupMembershipOperation(
                skipLeaveGroup
                    ? GroupMembershipOperation.REMAIN_IN_GROUP
                    : GroupMembershipOperation.LEAVE_GROUP));
      }
    }

    /**
     * Stops the member and waits for its thread.
     *
     * @param sendLeaveGroup whether to send LeaveGroup; if false, the member is removed when its
     *     session expires
     */
    void leave(boolean sendLeaveGroup) throws InterruptedException {
      skipLeaveGroup = !sendLeaveGroup;
      leaving = true;
      consumer.wakeup();
      thread.join();
    }

    private static Set<Integer> partitions(Set<TopicPartition> assignment) {
      Set<Integer> numbers = new TreeSet<>();
      assignment.forEach(partition -> numbers.add(partition.partition()));
      return numbers;
    }
  }
}
