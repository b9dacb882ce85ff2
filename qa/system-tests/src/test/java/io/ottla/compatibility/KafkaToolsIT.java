package io.ottla.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.driver.Api;
import io.ottla.testkit.KafkaCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the command-line tools that ship with Kafka releases. {@code -Dottla.megabytes=1000}
 * lengthens the performance test. Each test uses its own topics, so the tests run concurrently.
 */
@Execution(ExecutionMode.CONCURRENT)
class KafkaToolsIT {
  /** The APIs that the server must advertise to clients, apart from the share group APIs. */
  private static final List<String> APIS =
      List.of(
          "Produce",
          "Fetch",
          "ListOffsets",
          "Metadata",
          "OffsetCommit",
          "OffsetFetch",
          "FindCoordinator",
          "JoinGroup",
          "Heartbeat",
          "LeaveGroup",
          "SyncGroup",
          "DescribeGroups",
          "ListGroups",
          "SaslHandshake",
          "ApiVersions",
          "CreateTopics",
          "DeleteTopics",
          "DeleteRecords",
          "InitProducerId",
          "AddPartitionsToTxn",
          "AddOffsetsToTxn",
          "EndTxn",
          "TxnOffsetCommit",
          "DescribeProducers",
          "DescribeTransactions",
          "ListTransactions",
          "OffsetForLeaderEpoch",
          "DescribeQuorum",
          "ElectLeaders",
          "DescribeClientQuotas",
          "AlterClientQuotas",
          "DescribeUserScramCredentials",
          "AlterUserScramCredentials",
          "DescribeAcls",
          "CreateAcls",
          "DeleteAcls",
          "ListPartitionReassignments",
          "DescribeConfigs",
          "AlterConfigs",
          "DescribeLogDirs",
          "SaslAuthenticate",
          "CreatePartitions",
          "AlterPartitionReassignments",
          "DeleteGroups",
          "IncrementalAlterConfigs",
          "OffsetDelete",
          "DescribeCluster",
          "ConsumerGroupHeartbeat",
          "ConsumerGroupDescribe",
          "DescribeTopicPartitions");

  /** The share group APIs. Clients before 4.1 support only other versions of them, or none. */
  private static final List<String> SHARE_APIS =
      List.of(
          "ShareGroupHeartbeat",
          "ShareGroupDescribe",
          "ShareFetch",
          "ShareAcknowledge",
          "DescribeShareGroupOffsets",
          "AlterShareGroupOffsets",
          "DeleteShareGroupOffsets");

  private static final String CONSUMER_GROUP_TOOL = "consumer.group.ConsumerGroupCommand";

  private static KafkaCluster cluster;

  @TempDir private static Path directory;

  @BeforeAll
  static void start() throws IOException, InterruptedException {
    cluster = KafkaCluster.start(directory);
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  private static String run(String release, String tool, String... arguments)
      throws IOException, InterruptedException {
    return run(ReferenceClient.kafkaTool(release, tool), "", arguments);
  }

  private static String run(ReferenceClient tool, String input, String... arguments)
      throws IOException, InterruptedException {
    List<String> allArguments =
        new ArrayList<>(List.of("--bootstrap-server", cluster.bootstrapServers()));
    allArguments.addAll(List.of(arguments));
    return tool.runWithInput(input, allArguments.toArray(String[]::new));
  }

  @ParameterizedTest
  @ValueSource(strings = {"4.0.2", "4.3.1", "4.4.0"})
  void consoleConsumerReadsLinesFromConsoleProducer(String release)
      throws IOException, InterruptedException {
    String topic = "console-" + release;
    String lines =
        IntStream.range(0, 1_000).mapToObj(i -> "line " + i + "\n").collect(Collectors.joining());

    run(release, "TopicCommand", "--create", "--topic", topic, "--partitions", "1");
    run(ReferenceClient.kafkaTool(release, "ConsoleProducer"), lines, "--topic", topic);
    String consumerOutput =
        run(
            release,
            "consumer.ConsoleConsumer",
            "--topic",
            topic,
            "--from-beginning",
            "--max-messages",
            "1000");

    assertThat(consumerOutput).isEqualTo(lines);
  }

  @ParameterizedTest
  @ValueSource(strings = {"4.0.2", "4.4.0"})
  void brokersAdvertiseExpectedApis(String release) throws IOException, InterruptedException {
    String versions = run(release, "BrokerApiVersionsCommand");

    List<String> usableApis =
        Pattern.compile("(\\w+)\\(\\d+\\): .*\\[usable: \\d+]")
            .matcher(versions)
            .results()
            .map((MatchResult match) -> match.group(1))
            .toList();
    List<String> expected = new ArrayList<>(APIS);
    expected.addAll(release.equals("4.0.2") ? List.of() : SHARE_APIS);
    expected.add(release.equals("4.0.2") ? "ListClientMetricsResources" : "ListConfigResources");
    assertThat(usableApis)
        .hasSize(KafkaCluster.BROKERS * expected.size())
        .hasSameElementsAs(expected);
  }

  @ParameterizedTest
  @ValueSource(strings = {"4.3.1", "4.4.0"})
  void shareConsumersAndCurlProcessSameQueue(String release)
      throws IOException, InterruptedException {
    String name = "jobs-" + release;

    ReferenceClient curl = new ReferenceClient("curl", List.of("curl", "-fsS"));
    String queueUrl = cluster.url() + "/queue/" + name;
    String consumerOptions =
        "--group-id %s --topic %<s --max-messages 100 --offset-reset-strategy earliest"
            .formatted(name);
    String[] publishArguments = {
      cluster.url() + "/events?topic=" + name,
      "-d",
      "[{\"value\":7}" + ",{\"value\":7}".repeat(99) + "]"
    };
    cluster.createTopic(name, 3);
    curl.run(
        cluster.url() + "/queue",
        "-d",
        "{\"name\":\"%s\",\"topics\":[\"%<s\"],\"lease_ms\":3600000}".formatted(name));
    curl.run(publishArguments);
    var leasedJob = Api.parse(curl.run(queueUrl + "/take", "-d", "{}"));

    assertThat(
            run(
                release,
                "consumer.ConsoleShareConsumer",
                "--group",
                name,
                "--topic",
                name,
                "--max-messages",
                "99"))
        .isEqualTo("7\n".repeat(99));
    curl.run(publishArguments);
    assertThat(
            run(
                release,
                "VerifiableShareConsumer",
                (consumerOptions + " --acknowledgement-mode sync").split(" ")))
        .contains("offsets_acknowledged")
        .doesNotContain("\"success\":false");
    curl.run(publishArguments);
    run(
        release,
        "ShareConsumerPerformance",
        "--group",
        name,
        "--topic",
        name,
        "--num-records",
        "100");

    assertThat(curl.run(queueUrl + "/ack", "-d", "{\"accept\":" + leasedJob.get("lease") + "}"))
        .contains("\"lost\":[]");
    assertThat(curl.run(queueUrl))
        .contains("\"ready\":0,", "\"in_flight\":0,", "\"scheduled\":0,", "\"retrying\":0,")
        .contains("\"blocked\":0,", "\"unscanned\":0,", "\"dead\":0,", "\"accepted\":300,");
    assertShareGroupToolWorks(release, name);
  }

  private static void assertShareGroupToolWorks(String release, String name)
      throws IOException, InterruptedException {
    String shareGroupTool = "consumer.group.ShareGroupCommand";
    assertThat(run(release, shareGroupTool, "--list").lines()).contains(name);
    assertThat(run(release, shareGroupTool, "--describe", "--group", name))
        .contains("START-OFFSET");
    run(
        release,
        shareGroupTool,
        "--reset-offsets",
        "--to-earliest",
        "--execute",
        "--group",
        name,
        "--topic",
        name);
    assertThat(cluster.api().text("/queue/" + name)).contains("\"ready\":300");
    cluster.api().delete("/topic/" + name + "/events?all=true&force=true").expect(200);
    run(release, shareGroupTool, "--delete", "--group", name);
    assertThat(cluster.api().get("/queue/" + name).status()).isEqualTo(404);
  }

  @ParameterizedTest
  @ValueSource(strings = {"4.0.2", "4.3.1", "4.4.0"})
  void toolsCreateAlterDescribeAndDeleteTopic(String release)
      throws IOException, InterruptedException {
    String topic = "managed-" + release;

    run(
        release,
        "TopicCommand",
        "--create",
        "--topic",
        topic,
        "--partitions",
        "2",
        "--replication-factor",
        "3",
        "--config",
        "retention.ms=3600000");
    run(release, "TopicCommand", "--alter", "--topic", topic, "--partitions", "4");
    assertThat(run(release, "TopicCommand", "--describe", "--topic", topic))
        .contains("PartitionCount: 4", "ReplicationFactor: 3", "retention.ms=3600000");
    ReferenceClient configTool =
        release.equals("4.4.0")
            ? ReferenceClient.kafkaTool(release, "ConfigCommand")
            : ReferenceClient.kafkaClass(release, "kafka.admin.ConfigCommand");
    run(configTool, "", "--alter", "--topic", topic, "--add-config", "retention.ms=7200000");
    assertThat(run(configTool, "", "--describe", "--topic", topic))
        .contains("retention.ms=7200000");

    run(release, "TopicCommand", "--delete", "--topic", topic);
    assertThat(run(release, "TopicCommand", "--list").lines()).doesNotContain(topic);
  }

  @ParameterizedTest
  @ValueSource(strings = {"4.0.2", "4.4.0"})
  void toolsListOffsetsDeleteRecordsAndDescribeLogDirs(String release)
      throws IOException, InterruptedException {
    String topic = "records-" + release;
    cluster.createTopic(topic, 2);
    for (int i = 0; i < 10; i++) {
      var event = Api.object().put("topic", topic).put("partition", 0);
      cluster.api().post("/events", event.put("value", i).put("timestamp", 1_000 + i)).expect(201);
    }

    assertThat(offsets(release, topic, "latest")).contains(topic + ":0:10", topic + ":1:0");
    assertThat(offsets(release, topic, "1004")).contains(topic + ":0:4");
    assertThat(offsets(release, topic, "max-timestamp")).contains(topic + ":0:9");
    Path offsetsFile = Files.createTempFile(directory, "delete", ".json");
    Files.writeString(
        offsetsFile,
        "{\"partitions\":[{\"topic\":\"%s\",\"partition\":0,\"offset\":7}],\"version\":1}"
            .formatted(topic));
    run(release, "DeleteRecordsCommand", "--offset-json-file", offsetsFile.toString());
    assertThat(offsets(release, topic, "earliest")).contains(topic + ":0:7");
    assertThat(run(release, "LogDirsCommand", "--describe", "--topic-list", topic))
        .contains("\"partition\":\"" + topic + "-0\"");
  }

  private static Stream<String> offsets(String release, String topic, String time)
      throws IOException, InterruptedException {
    return run(release, "GetOffsetShell", "--topic", topic, "--time", time).lines();
  }

  @ParameterizedTest
  @ValueSource(strings = {"4.0.2", "4.4.0"})
  void groupToolDescribesResetsAndDeletesHttpGroup(String release)
      throws IOException, InterruptedException {
    String topic = "read-" + release;
    String group = "readers-" + release;
    cluster.createTopic(topic, 1);
    for (int i = 0; i < 20; i++) {
      cluster.api().post("/events", Api.object().put("topic", topic).put("value", i)).expect(201);
    }
    long consumer = join(group, topic);
    var commit = Api.object().put("consumer_id", consumer);
    var offset = commit.putArray("offsets").addObject().put("topic", topic).put("partition", 0);
    offset.put("offset", 18);
    cluster.api().post("/offset", commit).expect(200);

    assertThat(run(release, CONSUMER_GROUP_TOOL, "--list").lines()).contains(group);
    assertThat(topicRow(run(release, CONSUMER_GROUP_TOOL, "--describe", "--group", group), topic))
        .startsWith(group, topic, "0", "18", "20", "2");
    assertThat(
            run(
                release,
                CONSUMER_GROUP_TOOL,
                "--describe",
                "--group",
                group,
                "--members",
                "--verbose"))
        .contains(topic);
    cluster.api().delete("/consumer/" + consumer).expect(204);
    String[] resetArguments = {
      "--group", group, "--topic", topic, "--reset-offsets", "--to-earliest", "--execute"
    };
    run(release, CONSUMER_GROUP_TOOL, resetArguments);
    long nextConsumer = join(group, topic);
    var events = cluster.api().get("/events?wait_ms=5000&consumer_id=" + nextConsumer).expect(200);
    assertThat(events.required("events").get(0).required("offset").asLong()).isZero();

    cluster.api().delete("/consumer/" + nextConsumer).expect(204);
    run(release, CONSUMER_GROUP_TOOL, "--delete-offsets", "--group", group, "--topic", topic);
    assertThat(run(release, CONSUMER_GROUP_TOOL, "--describe", "--group", group))
        .doesNotContain(topic);
    run(release, CONSUMER_GROUP_TOOL, "--delete", "--group", group);
    assertThat(run(release, CONSUMER_GROUP_TOOL, "--list").lines()).doesNotContain(group);
  }

  private static long join(String group, String topic) throws IOException, InterruptedException {
    var consumer = Api.object().put("group", group).put("from", "earliest");
    consumer.put("auto_commit", false).putArray("topics").add(topic);
    return cluster.api().post("/consumer", consumer).expect(201).required("consumer_id").asLong();
  }

  /** Returns the columns of the first table row that mentions the topic. */
  private static List<String> topicRow(String table, String topic) {
    return table
        .lines()
        .filter(line -> line.contains(topic))
        .map(line -> Stream.of(line.strip().split(" +", -1)).toList())
        .findFirst()
        .orElseThrow(() -> new AssertionError(table));
  }

  /** Uses the clients from Kafka's system tests. The oldest tested release dates from 2019. */
  @ParameterizedTest
  @ValueSource(strings = {"2.1.1", "4.0.2", "4.3.1", "4.4.0"})
  void verifiableConsumerReadsRecordsFromVerifiableProducer(String release)
      throws IOException, InterruptedException {
    String topic = "verified-" + release;
    cluster.createTopic(topic, 3);
    String serversOption = release.equals("2.1.1") ? "--broker-list" : "--bootstrap-server";

    String producerOutput =
        ReferenceClient.kafkaTool(release, "VerifiableProducer")
            .run(
                serversOption,
                cluster.bootstrapServers(),
                "--topic",
                topic,
                "--max-messages",
                "5000");
    String consumerOutput =
        ReferenceClient.kafkaTool(release, "VerifiableConsumer")
            .run(
                serversOption,
                cluster.bootstrapServers(),
                "--topic",
                topic,
                "--group-id",
                "of-" + topic,
                "--max-messages",
                "5000",
                "--reset-policy",
                "earliest");

    assertThat(producerOutput).contains("\"sent\":5000", "\"acked\":5000");
    assertThat(consumerOutput).contains("\"name\":\"offsets_committed\"", "\"success\":true");
  }

  @Test
  void performanceToolsProduceAndConsumeAllRecords() throws IOException, InterruptedException {
    cluster.createTopic("measured", 3);
    int records = 1_000 * Integer.getInteger("ottla.megabytes", 20);

    String producerOutput =
        ReferenceClient.kafkaTool("4.4.0", "ProducerPerformance")
            .run(
                "--topic",
                "measured",
                "--num-records",
                Integer.toString(records),
                "--record-size",
                "1000",
                "--throughput",
                "-1",
                "--producer-props",
                "bootstrap.servers=" + cluster.bootstrapServers());
    String consumerOutput =
        run(
            "4.4.0",
            "ConsumerPerformance",
            "--topic",
            "measured",
            "--messages",
            Integer.toString(records));

    assertThat(producerOutput).contains(records + " records sent");
    assertThat(consumerOutput.lines().toList().getLast()).contains(", " + records + ", ");
    System.out.println(producerOutput.lines().toList().getLast());
  }
}
