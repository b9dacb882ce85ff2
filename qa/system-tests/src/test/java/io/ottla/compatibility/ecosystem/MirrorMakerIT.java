package io.ottla.compatibility.ecosystem;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.compatibility.ReferenceBroker;
import io.ottla.compatibility.ReferenceClient;
import io.ottla.driver.Api;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.TransactionState;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.header.Headers;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Moves topics and consumer groups from Apache Kafka to Ottla and back, with the unchanged commands
 * of {@code docs/kafka/migration.md}.
 */
@ExtendWith(Deployment.Resolver.class)
class MirrorMakerIT {
  private static final Guide GUIDE = new Guide("kafka/migration.md");

  private static final String ORDERS = "shop-orders";
  private static final String AUDIT = "shop-audit";
  private static final String ACCOUNTS = "shop-accounts";
  private static final String UPLOADS = "shop-uploads";

  private static final Map<String, String> AUDIT_SETTINGS =
      Map.of("retention.ms", "-1", "max.message.bytes", "10485760");
  private static final Map<String, String> ACCOUNT_SETTINGS =
      Map.of("cleanup.policy", "compact", "min.compaction.lag.ms", "60000");

  @Test
  void migratesFromKafkaAndBackAsDocumented(Deployment deployment) throws Exception {
    Endpoint ottla = deployment.endpoint();
    try (ReferenceBroker broker = ReferenceBroker.start(deployment.newDirectory("kafka"));
        Endpoint kafka = new Endpoint(broker.bootstrapServers(), "", 1)) {
      kafka.createTopic(ORDERS, 2, Map.of("retention.bytes", "1000000000"));
      abortOrders(kafka);
      assertBillingReceivesOnlyNewOrders(kafka, "first");

      moveToOttla(Migration.prepare(deployment.newDirectory("to-ottla"), kafka, ottla));
      abortOrders(ottla);
      assertBillingReceivesOnlyNewOrders(ottla, "third");
      uploadOverHttp(deployment.api());

      moveToKafka(Migration.prepare(deployment.newDirectory("to-kafka"), ottla, kafka));
      assertBillingReceivesOnlyNewOrders(kafka, "fourth");
    }
  }

  private static void moveToOttla(Migration migration) throws Exception {
    Endpoint kafka = migration.source();
    Endpoint ottla = migration.target();
    try (Program mirrorMaker = migration.start()) {
      mirrorMaker.await(() -> migration.assertCopied(ORDERS));

      createAuditAndAccounts(kafka);
      replaceRetention(kafka);
      mirrorMaker.await(() -> migration.assertCopied(AUDIT, ACCOUNTS));
      assertBillingReceivesOnlyNewOrders(kafka, "second");
      mirrorMaker.await(() -> migration.assertCopied(ORDERS));
      mirrorMaker.await(() -> assertThat(ottla.committedOffsetSum("billing")).isEqualTo(20));

      String progress = GUIDE.block("Check the progress", "text");
      mirrorMaker.await(() -> assertThat(migration.run("Check the progress")).isEqualTo(progress));
      assertThat(migration.run("Switch the applications"))
          .containsPattern("billing +shop-orders +0 +10 +10 +0 ")
          .containsPattern("billing +shop-orders +1 +10 +10 +0 ");
    }
    migration.cleanUp();
    assertThat(ottla.topicSettings(ORDERS)).isEqualTo(Map.of("retention.ms", "2592000000"));
    assertThat(ottla.topicSettings(AUDIT)).isEqualTo(AUDIT_SETTINGS);
    assertThat(ottla.topicSettings(ACCOUNTS)).isEqualTo(ACCOUNT_SETTINGS);
  }

  private static void moveToKafka(Migration migration) throws Exception {
    Endpoint kafka = migration.target();
    migration.run("Moving back to Kafka");
    try (Program mirrorMaker = migration.start()) {
      mirrorMaker.await(() -> migration.assertCopied(ORDERS, AUDIT, ACCOUNTS, UPLOADS));
      mirrorMaker.await(() -> assertThat(kafka.committedOffsetSum("billing")).isEqualTo(30));
      mirrorMaker.await(() -> assertThat(kafka.committedOffsetSum("thumbnails")).isEqualTo(1));

      mirrorMaker.await(() ->
          assertThat(migration.run("Check the progress").lines())
              .hasSize(5)
              .allMatch(line -> line.endsWith(" remaining=0")));
      assertThat(migration.run("Switch the applications"))
          .containsPattern("billing +shop-orders +0 +15 +15 +0 ")
          .containsPattern("billing +shop-orders +1 +15 +15 +0 ");
    }
    migration.cleanUp();
    assertThat(kafka.topicSettings(UPLOADS)).containsEntry("retention.ms", "-1");
  }

  /** Returns five orders for each of the two partitions. */
  private static List<ProducerRecord<String, String>> orders(String label) {
    List<ProducerRecord<String, String>> orders = new ArrayList<>();
    for (int i = 0; i < 10; i++) {
      var order = new ProducerRecord<>(ORDERS, i / 5, "customer-" + i, label + "-" + i);
      order.headers().add("trace", order.value().getBytes(StandardCharsets.UTF_8));
      orders.add(order);
    }
    return orders;
  }

  /** Writes records that must not be copied, so that offsets differ between the clusters. */
  private static void abortOrders(Endpoint cluster) throws Exception {
    try (var producer = cluster.producer("transactional.id=shop")) {
      producer.initTransactions();
      producer.beginTransaction();
      for (var order : orders("aborted")) {
        producer.send(order).get();
      }
      producer.abortTransaction();
    }
    // The abort markers are written asynchronously, and must precede the next orders.
    Awaitility.await()
        .atMost(Program.TIMEOUT)
        .until(
            () -> cluster.admin().describeTransactions(List.of("shop")).description("shop").get(),
            transaction -> transaction.state() == TransactionState.COMPLETE_ABORT);
  }

  /** Sends orders, and consumes from the offsets of the group {@code billing}. */
  private static void assertBillingReceivesOnlyNewOrders(Endpoint cluster, String label)
      throws Exception {
    List<String> expected = orders(label).stream().map(ProducerRecord::value).toList();
    cluster.send(orders(label));

    assertThat(cluster.read(ORDERS, "group.id=billing"))
        .map(ConsumerRecord::value)
        .isEqualTo(expected);
  }

  private static void createAuditAndAccounts(Endpoint kafka) throws Exception {
    kafka.createTopic(AUDIT, 1, AUDIT_SETTINGS);
    kafka.createTopic(ACCOUNTS, 1, ACCOUNT_SETTINGS);
    long lastYearMs = Instant.now().minus(Duration.ofDays(365)).toEpochMilli();
    kafka.send(
        List.of(
            new ProducerRecord<>(AUDIT, 0, lastYearMs, null, "opened"),
            new ProducerRecord<>(AUDIT, randomLetters(2_000_000)),
            new ProducerRecord<>(ACCOUNTS, "ada", "active"),
            new ProducerRecord<>(ACCOUNTS, "bob", "active"),
            new ProducerRecord<>(ACCOUNTS, "cem", null)),
        "max.request.size=10485760");
  }

  /** Adds one setting to the orders topic, and removes another. */
  private static void replaceRetention(Endpoint kafka) throws Exception {
    List<AlterConfigOp> changes =
        List.of(
            new AlterConfigOp(
                new ConfigEntry("retention.ms", "2592000000"), AlterConfigOp.OpType.SET),
            new AlterConfigOp(new ConfigEntry("retention.bytes", ""), AlterConfigOp.OpType.DELETE));
    ConfigResource topic = new ConfigResource(ConfigResource.Type.TOPIC, ORDERS);
    kafka.admin().incrementalAlterConfigs(Map.of(topic, changes)).all().get();
  }

  /** Creates a topic, an event just below the default size limit, and a group that has read it. */
  private static void uploadOverHttp(Api api) throws Exception {
    var topic = Api.object().put("name", UPLOADS).put("partitions", 1).put("retention_ms", -1);
    var schema = Api.object().put("schemaType", "JSON").put("schema", "{}");
    api.post("/registry/main/subjects/" + UPLOADS + "-value/versions", schema).expect(200);
    // Kafka does not know this setting, and would reject the others with it.
    api.post("/topic", topic.put("schema_validation", "plain")).expect(201);
    var event = Api.object().put("topic", UPLOADS).put("value", randomLetters(1024 * 1024 - 64));
    api.post("/events", event).expect(201);
    var offset = Api.object().put("group", "thumbnails").put("topic", UPLOADS).put("to", "latest");
    api.post("/offset", offset).expect(200);
  }

  private static String randomLetters(int count) {
    return new String(new Random(count).ints(count, 'a', 'z' + 1).toArray(), 0, count);
  }

  /** One pass through the guide, in a shell that has the variables and files that it requires. */
  private record Migration(
      Path directory, ReferenceClient shell, Endpoint source, Endpoint target) {
    static Migration prepare(Path directory, Endpoint source, Endpoint target) throws IOException {
      ReferenceClient.writeKafkaScripts(directory);
      Program.java(directory, "connect", "org.apache.kafka.connect.mirror.MirrorMaker")
          .writeScript(directory.resolve("connect-mirror-maker.sh"));
      Files.writeString(directory.resolve("old.properties"), source.securitySettings());
      Files.writeString(directory.resolve("new.properties"), target.securitySettings());
      List<String> shell =
          List.of(
              "env",
              "--chdir=" + directory,
              "PATH=" + directory + ":" + System.getenv("PATH"),
              "OLD=" + source.bootstrapServers(),
              "NEW=" + target.bootstrapServers(),
              "TOPICS=shop-.*",
              "REPLICAS=" + target.replicationFactor(),
              "bash",
              "-euo",
              "pipefail",
              "-c");
      return new Migration(directory, new ReferenceClient("bash", shell), source, target);
    }

    /** Runs the commands under a heading of the guide, and returns their output. */
    String run(String heading) throws IOException, InterruptedException {
      return shell.run(GUIDE.block(heading, "sh"));
    }

    Program start() throws IOException, InterruptedException {
      run("Configure MirrorMaker");
      return Program.start(directory, shell, "exec " + GUIDE.block("Start the copy", "sh"));
    }

    void assertCopied(String... topics) throws Exception {
      for (String topic : topics) {
        assertThat(target.partitions(topic)).isEqualTo(source.partitions(topic));
        Map<String, String> settings = new HashMap<>(source.topicSettings(topic));
        settings.remove("schema.validation"); // The guide excludes it.
        assertThat(target.topicSettings(topic)).as(topic).isEqualTo(settings);
        assertThat(contents(target, topic))
            .as(topic)
            .isNotEmpty()
            .isEqualTo(contents(source, topic));
      }
    }

    void cleanUp() throws Exception {
      run("Clean up");
      for (Endpoint cluster : List.of(source, target)) {
        Awaitility.await()
            .atMost(Program.TIMEOUT)
            .untilAsserted(() ->
                assertThat(cluster.admin().listTopics().names().get())
                    .noneMatch(name -> name.endsWith(".internal")));
      }
    }

    private static List<Content> contents(Endpoint cluster, String topic) throws Exception {
      return cluster.read(topic).stream().map(Content::of).toList();
    }
  }

  /** What a copy preserves of a record. The value is hashed to keep failure messages short. */
  private record Content(
      int partition, long timestamp, String key, int valueHash, Headers headers) {
    static Content of(ConsumerRecord<String, String> record) {
      int valueHash = Objects.hash(record.value(), record.serializedValueSize());
      return new Content(
          record.partition(), record.timestamp(), record.key(), valueHash, record.headers());
    }
  }
}
