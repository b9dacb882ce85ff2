package io.ottla.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cli.Shell.Result;
import java.io.IOException;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class TopicCommandsTest {
  private static final String INTERNAL_TOPIC =
      Shell.TOPIC
          .replace("\"liked\"", "\"__consumer_offsets\"")
          .replace("\"internal\":false", "\"internal\":true");

  @AutoClose private Shell shell;

  @BeforeEach
  void start() throws IOException {
    shell = new Shell();
  }

  @Test
  void createSendsEveryOption() {
    shell.server.stub("POST /topic", 201, Shell.TOPIC);

    Result result =
        shell.run(
            "topic",
            "create",
            "liked",
            "--cluster=c1",
            "--partitions=2",
            "--retention=unlimited",
            "--retention-size=5GiB",
            "--segment-size=6B",
            "--compression=zstd",
            "--cleanup-policy=compact",
            "--max-record-size=7KiB",
            "--timestamp-type=log_append_time",
            "--min-id-window=1h");

    assertThat(shell.server.received().getFirst().body())
        .isEqualTo(
            """
            {"name":"liked","cluster":"c1","partitions":2,"retention_ms":-1,\
            "retention_bytes":5368709120,"segment_bytes":6,"compression":"zstd",\
            "cleanup_policy":"compact","max_record_bytes":7168,"timestamp_type":"log_append_time",\
            "min_id_window_ms":3600000}\
            """);
    assertThat(result.exitCode()).isZero();
  }

  @Test
  void listHidesInternalTopicsByDefault() {
    shell.server.stub("GET /topic?cluster=c1&limit=1", 200, "{\"topics\":[]}");
    shell.server.stub(
        "GET /topic?cluster=c1", 200, "{\"topics\":[" + INTERNAL_TOPIC + "," + Shell.TOPIC + "]}");
    shell.server.stub(
        "GET /topic?view=summary&cluster=c1",
        200,
        "{\"topics\":[{\"topic_id\":\"id2\",\"size_bytes\":1536,\"lag\":3}]}");

    Result table = shell.run("topic", "list", "--cluster", "c1");
    Result json = shell.run("topic", "list", "--cluster", "c1", "--json");
    Result all = shell.run("topic", "list", "--cluster", "c1", "--json", "--internal");

    assertThat(table.out())
        .isEqualTo(
            """
            TOPIC  CLUSTER  PARTITIONS  EVENTS  SIZE     GROUP LAG  RETENTION  CLEANUP  COMPRESSION
            liked  c1                2       4  1.5 KiB          3  168 h      delete   lz4
            """);
    assertThat(json.out()).isEqualTo("{\"topics\":[" + Shell.TOPIC + "]}\n");
    assertThat(all.out()).isEqualTo("{\"topics\":[" + INTERNAL_TOPIC + "," + Shell.TOPIC + "]}\n");
    assertThat(shell.run("topic", "list", "--cluster", "c1", "--json", "--names").err())
        .contains("--names cannot be combined with --json");
  }

  @Test
  void listIncludesTheTopicsThatMayOnlyBeRead() {
    String document = "{\"topics\":[],\"other_topics\":[{\"cluster\":\"c1\",\"name\":\"orders\"}]}";
    shell.server.stub("GET /topic?view=summary", 200, document);
    shell.server.stub("GET /topic", 200, document);
    shell.server.stub("GET /topic?limit=1", 200, document);

    assertThat(shell.run("topic", "list").out()).containsPattern("\norders +c1 +- ");
    assertThat(shell.run("topic", "list", "--names").out()).isEqualTo("orders\n");
    assertThat(shell.run("topic", "list", "--json").out()).isEqualTo(document + "\n");
  }

  @Test
  void describeShowsPartitionsWithAndWithoutLeader() {
    shell.server.stub("GET /topic/liked", 200, Shell.TOPIC);

    Result result = shell.run("topic", "describe", "liked");

    assertThat(result.out())
        .endsWith(
            """
            PARTITION  LEADER  REPLICAS  START  END  BYTES
                    0       1  1             0    2     77
                    1       -  2,1           5    7      -
            """);
  }

  @Test
  void describeShowsOffloadedBytes() {
    shell.server.stub(
        "GET /topic/liked", 200, Shell.TOPIC.replace("\"remote_bytes\":0", "\"remote_bytes\":70"));

    Result result = shell.run("topic", "describe", "liked");

    assertThat(result.out()).contains("BYTES  OFFLOADED", "77         70");
  }

  @Test
  void describeShowsTheDiskSpaceOfIds() {
    shell.server.stub(
        "GET /topic/liked",
        200,
        Shell.TOPIC.replace("\"remote_bytes\":0", "\"remote_bytes\":0,\"id_bytes\":5100"));

    Result result = shell.run("topic", "describe", "liked");

    assertThat(result.out()).containsPattern("ID BYTES\\n.* 5100\\n");
  }

  @Test
  void alterSendsOnlySpecifiedSettings() {
    shell.server.stub("PATCH /topic/liked", 200, Shell.TOPIC);

    shell.run("topic", "alter", "liked", "--partitions", "6", "--compression", "none");

    assertThat(shell.server.received().getFirst().body())
        .isEqualTo("{\"partitions\":6,\"compression\":\"none\"}");
  }

  @Test
  void alterChangesCleanupPolicyAndSegmentSize() {
    shell.server.stub("PATCH /topic/liked", 200, Shell.TOPIC);

    shell.run(
        "topic", "alter", "liked", "--cleanup-policy", "delete", "--segment-size", "4KiB", "--yes");

    assertThat(shell.server.received().getFirst().body())
        .isEqualTo("{\"segment_bytes\":4096,\"cleanup_policy\":\"delete\"}");
  }

  @Test
  void alterSetsAndDeletesKafkaSettings() {
    String topic =
        Shell.TOPIC.replaceFirst(
            "\\{", "{\"replication_factor\":2,\"configs\":{\"segment.ms\":\"9\"},");
    shell.server.stub("PATCH /topic/liked", 200, topic);
    shell.server.stub("GET /topic/liked", 200, topic);

    shell.run(
        "topic",
        "alter",
        "liked",
        "--config=segment.ms=9",
        "--delete-config=flush.ms",
        "--replication-factor=2");

    assertThat(shell.server.received().getFirst().body())
        .isEqualTo(
            "{\"replication_factor\":2,\"configs\":{\"segment.ms\":\"9\",\"flush.ms\":null}}");
    assertThat(shell.run("topic", "describe", "liked").out())
        .containsPattern("replication factor +2")
        .containsPattern("segment.ms +9");
  }

  @Test
  void alterRequiresAtLeastOneSetting() {
    Result result = shell.run("topic", "alter", "liked");

    assertThat(result.exitCode()).isEqualTo(2);
    assertThat(shell.server.received()).isEmpty();
  }

  @Test
  void deleteWithJsonPrintsEmptyObject() {
    shell.server.stub("DELETE /topic/liked", 204, "");

    Result result = shell.run("topic", "delete", "--yes", "liked", "--json");

    assertThat(result).isEqualTo(new Result(0, "{}\n", "deleted topic liked\n"));
  }

  @Test
  void deletePassesForce() {
    shell.server.stub("DELETE /topic/liked?force=true", 204, "");
    shell.server.stub(
        "DELETE /topic/liked/events?force=true&all=true",
        200,
        "{\"topic\":\"liked\",\"partitions\":[]}");

    assertThat(shell.run("topic", "delete", "--yes", "liked", "--force").exitCode()).isZero();
    assertThat(shell.run("topic", "delete-events", "--yes", "liked", "--all", "--force").exitCode())
        .isZero();
  }

  @Test
  void deleteEventsShowsRemainingOffsetRange() {
    String response =
        "{\"topic\":\"liked\",\"partitions\":[{\"partition\":1,\"start_offset\":17,"
            + "\"end_offset\":42}]}";
    shell.server.stub("DELETE /topic/liked/events?cluster=c1&partition=1&before=17", 200, response);
    shell.server.stub("DELETE /topic/liked/events?all=true", 200, response);

    Result partial =
        shell.run(
            "topic",
            "delete-events",
            "--yes",
            "liked",
            "--cluster=c1",
            "--partition=1",
            "--before=17");
    Result all = shell.run("topic", "delete-events", "--yes", "liked", "--all", "--json");

    assertThat(partial.out())
        .isEqualTo(
            """
            PARTITION  START  END
                    1     17   42
            """);
    assertThat(all.out()).isEqualTo(response + "\n");
  }

  @Test
  void deleteEventsRequiresAnOffsetOrAll() {
    assertThat(shell.run("topic", "delete-events", "--yes", "liked", "--partition=0").exitCode())
        .isEqualTo(2);
  }

  @Test
  void deleteEventsRejectsOffsetWithoutPartition() {
    Result result = shell.run("topic", "delete-events", "--yes", "liked", "--before=17");

    assertThat(result.exitCode()).isEqualTo(2);
    assertThat(shell.server.received()).isEmpty();
  }

  @Test
  void headerIsBoldOnlyOnTerminalWithoutNoColor() {
    shell.server.stub("GET /topic?view=summary", 200, "{\"topics\":[]}");
    shell.server.stub("GET /topic", 200, "{\"topics\":[]}");
    shell.server.stub("GET /topic?limit=1", 200, "{\"topics\":[]}");

    assertThat(shell.runWithInput("1", "", "topic", "list").out()).startsWith("\u001B[1mTOPIC");
    assertThat(shell.runWithInput("2", "", "topic", "list").out()).startsWith("TOPIC");
    shell.withEnv("NO_COLOR", "1");
    assertThat(shell.runWithInput("1", "", "topic", "list").out()).startsWith("TOPIC");
  }
}
