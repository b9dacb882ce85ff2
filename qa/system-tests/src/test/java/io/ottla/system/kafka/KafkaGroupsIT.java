package io.ottla.system.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.system.SharedServer;
import io.ottla.testkit.KafkaCluster;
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
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Groups of Kafka's Java consumers whose members come, leave and fall silent. {@code
 * -Dottla.rounds=200} makes more changes.
 */
class KafkaGroupsIT {
  private static final int PARTITIONS = 6;
  private static final Duration SETTLES_WITHIN = Duration.ofSeconds(20);

  @RegisterExtension private static final SharedServer SHARED = new SharedServer();

  private static KafkaCluster server;

  private final int rounds = Integer.getInteger("ottla.rounds", 4);
  private final long seed = Long.getLong("ottla.seed", System.nanoTime());
  private final SplittableRandom random = new SplittableRandom(seed);
  private final List<Member> members = new ArrayList<>();

  /** How often each record was handled by somebody. */
  private final Map<String, Integer> handled = new ConcurrentHashMap<>();

  @BeforeAll
  static void find() {
    server = SHARED.cluster();
  }

  @ParameterizedTest
  @ValueSource(strings = {"RangeAssignor", "CooperativeStickyAssignor"})
  void eachPartitionHasOneOwnerAndNoRecordIsMissed(String assignor)
      throws IOException, InterruptedException {
    String topic = assignor.toLowerCase(Locale.ROOT);
    server.createTopic(topic, PARTITIONS);
    int sent = 0;
    try (KafkaProducer<byte[], byte[]> producer = Clients.producer(server, Map.of())) {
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
        awaitOneOwnerEach(round);
      }
      int all = sent;
      Awaitility.await("all are handled, seed " + seed)
          .atMost(SETTLES_WITHIN)
          .until(() -> handled.size() == all);
    } finally {
      for (Member member : members) {
        member.leave(true);
      }
    }
    System.out.printf("%s, seed %d: %d changes, %d records%n", assignor, seed, rounds, sent);
  }

  private void awaitOneOwnerEach(int round) {
    Awaitility.await("round " + round + ", seed " + seed)
        .atMost(SETTLES_WITHIN)
        .pollInterval(Duration.ofMillis(20))
        .untilAsserted(
            () -> {
              Map<Integer, Integer> owners = new TreeMap<>();
              Set<Integer> sizes = new TreeSet<>();
              for (Member member : members) {
                member.owned.forEach(partition -> owners.merge(partition, 1, Integer::sum));
                sizes.add(member.owned.size());
              }
              assertThat(owners)
                  .hasSize(PARTITIONS)
                  .allSatisfy((_, count) -> assertThat(count).isOne());
              assertThat(sizes).doesNotContain(0);
            });
  }

  /** A consumer on a thread of its own, which commits what it has handled. */
  private final class Member {
    private final KafkaConsumer<byte[], byte[]> consumer;
    private final Thread thread = new Thread(this::run, "member");
    private volatile boolean leaving;
    private volatile boolean silently;
    private volatile Set<Integer> owned = Set.of();

    Member(String topic, String assignor) {
      Map<String, Object> settings = new HashMap<>();
      settings.put(ConsumerConfig.GROUP_ID_CONFIG, "group-of-" + topic);
      settings.put(ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG, false);
      settings.put(ConsumerConfig.SESSION_TIMEOUT_MS_CONFIG, 6_000);
      settings.put(ConsumerConfig.HEARTBEAT_INTERVAL_MS_CONFIG, 300);
      settings.put(
          ConsumerConfig.PARTITION_ASSIGNMENT_STRATEGY_CONFIG,
          "org.apache.kafka.clients.consumer." + assignor);
      consumer = Clients.consumer(server, settings);
      consumer.subscribe(List.of(topic));
      thread.start();
    }

    private void run() {
      try {
        while (!leaving) {
          ConsumerRecords<byte[], byte[]> records = consumer.poll(Duration.ofMillis(100));
          owned = partitions(consumer.assignment());
          records.forEach(
              found ->
                  handled.merge(
                      new String(found.value(), StandardCharsets.US_ASCII), 1, Integer::sum));
          if (!records.isEmpty()) {
            try {
              consumer.commitSync();
            } catch (CommitFailedException | RebalanceInProgressException e) {
              // Somebody else has them now, and handles them again.
            }
          }
        }
      } catch (WakeupException e) {
        // It leaves.
      } finally {
        owned = Set.of();
        consumer.close(
            CloseOptions.groupMembershipOperation(
                silently
                    ? GroupMembershipOperation.REMAIN_IN_GROUP
                    : GroupMembershipOperation.LEAVE_GROUP));
      }
    }

    /** Ends the member. If it does not say so, the group learns it from its silence. */
    void leave(boolean says) throws InterruptedException {
      silently = !says;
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
