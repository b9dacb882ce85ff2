package io.ottla.http.api;

import static io.ottla.driver.Api.urlEncode;
import static io.ottla.http.api.KeyedTopic.valuesOf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.runtime.broker.BrokerSettings;
import io.ottla.kafka.server.BrokerPorts;
import io.ottla.kafka.server.KafkaClients;
import io.ottla.kafka.server.KafkaServer;
import io.ottla.kafka.server.TestKafkaServers;
import io.ottla.storage.bucket.MemoryStore;
import io.ottla.testkit.Seeds;
import io.ottla.testkit.TestScale;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import tools.jackson.databind.JsonNode;

/**
 * Applies random operations to a topic, and compares each way to read a key with a full scan. An
 * event's value is its position in publish order. Compaction, offloading and indexing run
 * concurrently with the reads.
 */
@Tag("merge")
class ReadByKeyModelTest {
  private static final int KEYS = 40;
  private static final int MAX_PARTITIONS = 5;

  @TempDir private Path directory;

  /** What happens to a topic's closed segments. */
  enum Kind {
    COMPACTED("'cleanup_policy':'compact','configs':{'min.cleanable.dirty.ratio':'0.01'}"),
    OFFLOADED("'configs':{'remote.storage.enable':true,'local.retention.ms':0}");

    private final String settings;

    Kind(String settings) {
      this.settings = settings;
    }
  }

  private enum Operation {
    PUBLISH,
    PUBLISH_TO_ANY_PARTITION,
    COMMIT_TRANSACTION,
    ABORT_TRANSACTION,
    ADD_PARTITION,
    DELETE_OLDEST,
    ERASE_KEY,
    AWAIT_INDEX,
    DAMAGE_INDEX,
    CRASH_AND_RESTART
  }

  @ParameterizedTest
  @EnumSource
  void readsByKeyEqualAFullScan(Kind kind) {
    Seeds.tryEach(
        1,
        seed -> {
          var random = new Random(seed);
          try (var run = new Run(directory.resolve("seed-" + seed), kind, random)) {
            for (int round = 0; round < TestScale.of(2, 10); round++) {
              List<Operation> operations = Arrays.asList(Operation.values());
              Collections.shuffle(operations, random);
              for (Operation operation : operations) {
                run.publish(false);
                run.apply(operation);
                run.compare(operation);
              }
            }
            run.awaitBackgroundWork();
            run.compare(Operation.AWAIT_INDEX);
          }
        });
  }

  private static final class Run implements AutoCloseable {
    private final Path data;
    private final Kind kind;
    private final Random random;
    private final BrokerSettings settings =
        EmbeddedDeployment.settings(Duration.ofMillis(100))
            .withErasureDeadline(Duration.ofSeconds(16))
            .withBucket(TieredTopic.eagerSettings(new MemoryStore()));

    /** Timestamps follow the values, and are later than the addition of any partition. */
    private final long baseTimestampMs =
        System.currentTimeMillis() + Duration.ofMinutes(50).toMillis();

    private EmbeddedDeployment server;
    private KafkaServer kafkaServer;
    private BrokerPorts ports;
    private KeyedTopic topic;
    private int partitions = 2;
    private int nextValue;

    Run(Path data, Kind kind, Random random) throws IOException {
      this.data = data;
      this.kind = kind;
      this.random = random;
      start();
      server.api().post("/cluster", "{\"name\":\"c\",\"num_brokers\":1,\"kafka_port\":0}").ok(201);
      KeyedTopic.create(server.api(), "t", "'partitions':2,'segment_bytes':20000," + kind.settings);
    }

    private void start() throws IOException {
      server = EmbeddedDeployment.open(data, settings);
      kafkaServer = TestKafkaServers.start(server.services(), /* autoCreateTopics= */ false);
      ports = BrokerPorts.start(server.deployment(), kafkaServer::listen);
      topic = new KeyedTopic(server.api(), "t");
    }

    void apply(Operation operation) throws IOException {
      switch (operation) {
        case PUBLISH -> publish(false);
        case PUBLISH_TO_ANY_PARTITION -> publish(true);
        case COMMIT_TRANSACTION -> runTransaction(true);
        case ABORT_TRANSACTION -> runTransaction(false);
        case ADD_PARTITION -> {
          partitions = Math.min(partitions + 1, MAX_PARTITIONS);
          topic.setPartitions(partitions);
        }
        case DELETE_OLDEST -> deleteOldest();
        case ERASE_KEY -> eraseKey();
        case AWAIT_INDEX -> awaitIndex();
        case DAMAGE_INDEX -> {
          awaitIndex();
          damageIndex();
        }
        case CRASH_AND_RESTART -> crashAndRestart();
      }
    }

    /** A few keys are frequent, and most are rare. */
    private String randomKey() {
      return "k" + random.nextInt(1 + random.nextInt(KEYS));
    }

    void publish(boolean choosesPartitions) {
      for (int request = random.nextInt(3); request >= 0; request--) {
        int first = nextValue;
        nextValue += 1 + random.nextInt(random.nextBoolean() ? 10 : 500);
        topic.publish(
            first,
            nextValue,
            value ->
                "'key':'"
                    + randomKey()
                    + "','timestamp':"
                    + (baseTimestampMs + value)
                    + (choosesPartitions ? ",'partition':" + random.nextInt(partitions) : ""));
      }
    }

    private void runTransaction(boolean commits) {
      String address =
          await()
              .until(
                  () -> server.api().get("/cluster/c").ok(200).get("kafka_address"),
                  JsonNode::isString)
              .asString();
      try (var producer =
          new KafkaProducer<>(
              KafkaClients.config(address, Map.of("transactional.id", "model")),
              new StringSerializer(),
              new StringSerializer())) {
        producer.initTransactions();
        producer.beginTransaction();
        for (int i = random.nextInt(200); i >= 0; i--) {
          int value = nextValue++;
          var _ =
              producer.send(
                  new ProducerRecord<>(
                      "t", null, baseTimestampMs + value, randomKey(), Integer.toString(value)));
        }
        producer.flush();
        if (commits) {
          producer.commitTransaction();
        } else {
          producer.abortTransaction();
        }
      }
      for (int partition = 0; partition < partitions; partition++) {
        String query = "from=latest&partition=" + partition;
        await()
            .until(
                () -> topic.get(query).ok(200),
                page -> page.get("last_stable_offset").equals(page.get("end_offset")));
      }
    }

    private void deleteOldest() {
      int partition = random.nextInt(partitions);
      long endOffset =
          topic.get("from=latest&partition=" + partition).ok(200).get("end_offset").asLong();
      if (kind == Kind.OFFLOADED && endOffset > 0) {
        long before = 1 + random.nextLong(endOffset);
        server.api().delete("/topic/t/events?partition=" + partition + "&before=" + before).ok(200);
      }
    }

    private void eraseKey() {
      String key = randomKey();
      var erasable = new ErasableTopic(server.api());
      JsonNode started =
          erasable.send("POST", "/topic/t/erasures", "{'keys':['" + key + "']}").ok(202);
      erasable.awaitErasure(started.required("id").asString());
      assertThat(scan(key)).isEmpty();
      assertThat(topic.values("key=" + key)).isEmpty();
    }

    private void awaitIndex() {
      // Enough for an index even if nearly everything has been deleted.
      nextValue += 100;
      topic.publish(
          nextValue - 100,
          nextValue,
          value -> "'key':'k1','timestamp':" + (baseTimestampMs + value));
      topic.awaitIndexed(1);
      await()
          .until(() ->
              MetricsPage.read(server.api()).value("ottla_key_index_pending_partitions") == 0);
    }

    /** Overwrites, truncates or deletes each file. */
    private void damageIndex() throws IOException {
      // The number of files depends on timing, and must not change the later operations.
      var damage = new Random(random.nextLong());
      for (Path file : KeyedTopic.indexFiles(data, topic.id())) {
        try {
          byte[] bytes = Files.readAllBytes(file);
          int position = damage.nextInt(bytes.length + 1);
          switch (damage.nextInt(3)) {
            case 0 ->
                Arrays.fill(bytes, position, Math.min(position + 500, bytes.length), (byte) 0);
            case 1 -> bytes = Arrays.copyOf(bytes, position);
            default -> Files.delete(file);
          }
          Files.write(file, bytes, StandardOpenOption.TRUNCATE_EXISTING);
        } catch (NoSuchFileException e) {
          // It has been deleted or merged.
        }
      }
    }

    /**
     * The broker writes no final checkpoint, and all that the process knows of the index is lost.
     */
    private void crashAndRestart() throws IOException {
      server.api().post("/cluster/c/brokers/1/stop?force=true", "{\"mode\":\"crash\"}").ok(200);
      close();
      start();
      await().until(() -> server.api().get("/health/ready").status() == 200);
    }

    /** Makes sure that the last comparison meets compacted or offloaded segments. */
    void awaitBackgroundWork() {
      String metric =
          kind == Kind.COMPACTED
              ? "ottla_compaction_removed_bytes_total"
              : "ottla_tiering_downloaded_bytes_total";
      await()
          .until(() -> {
            publish(false);
            scan("k0");
            return MetricsPage.read(server.api()).value(metric) > 0;
          });
      awaitIndex();
    }

    void compare(Operation last) {
      String key = randomKey();
      String limit = "&max_events=" + (1 + random.nextInt(key.length() == 2 ? 300 : 5));
      String filter = "filter=" + urlEncode("key == '" + key + "'");
      Map<String, Supplier<List<Integer>>> reads =
          Map.of(
              "oldest", () -> topic.values("key=" + key + limit),
              "newest", () -> topic.values("order=newest&key=" + key + limit).reversed(),
              "filter", () -> sorted(topic.values("partition=all&" + filter + limit)),
              "search", () -> sorted(search("key=" + key)));

      List<Integer> before = scan(key);
      Map<String, List<Integer>> results = new TreeMap<>();
      reads.forEach((name, read) -> results.put(name, read.get()));
      List<Integer> after = scan(key);

      // A compaction may remove events between the two scans.
      results.forEach((name, values) -> {
        String description = name + " of " + key + " after " + last;
        assertThat(values).as(description).isSorted().doesNotHaveDuplicates().isSubsetOf(before);
        assertThat(after).as(description).isSubsetOf(values);
      });
    }

    private List<Integer> search(String query) {
      return valuesOf(
          Api.searchAll(
              path -> server.api().get(path).ok(200), "/search?topic=t&limit=100&" + query));
    }

    private List<Integer> scan(String key) {
      return valuesOf(
          topic.readAll("partition=all&max_events=100000").stream()
              .filter(event -> event.get("key").asString().equals(key))
              .toList());
    }

    private static List<Integer> sorted(List<Integer> values) {
      return values.stream().sorted().toList();
    }

    @Override
    public void close() throws IOException {
      ports.close();
      kafkaServer.close();
      server.close();
    }
  }
}
