package io.ottla.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cli.Shell.Result;
import java.io.IOException;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class GroupCommandsTest {
  private static final String GROUP =
      """
      {"group":"g1","cluster":"c1","state":"stable","generation":4,"protocol":"ottla",\
      "members":[{"member_id":"7","consumer_id":7,"active":true,"topics":["liked"],\
      "assignment":[{"topic":"liked","partition":0}],"revoking":[]}],\
      "partitions":[{"topic":"liked","partition":0,"consumer_id":7,"position":5,"committed":null,\
      "end_offset":9,"last_stable_offset":9,"lag":9}],"lag":9,"offsets_topic":"__consumer_offsets",\
      "offsets_partition":2}\
      """;
  private static final String OFFSETS =
      """
      {"group":"g1","partitions":[{"topic":"liked","partition":0,"position":null,\
      "committed":1,"end_offset":2,"last_stable_offset":2,"lag":1},{"topic":"liked","partition":1,"position":6,\
      "committed":null,"end_offset":7,"last_stable_offset":7,"lag":2}]}\
      """;
  private static final String COMMITTED =
      "{\"group\":\"g1\",\"committed\":[{\"topic\":\"liked\",\"partition\":1,\"offset\":6}]}";

  @AutoClose private Shell shell;

  @BeforeEach
  void start() throws IOException {
    shell = new Shell();
    shell.server.stub("GET /topic/liked", 200, Shell.TOPIC);
    shell.server.stub("GET /offset?group=g1&topic=liked", 200, OFFSETS);
    shell.server.stub("POST /offset", 200, COMMITTED);
  }

  @Test
  void listsGroups() {
    String response =
        "{\"groups\":[{\"group\":\"g1\",\"cluster\":\"c1\",\"state\":\"empty\","
            + "\"generation\":4,\"active_members\":0,\"lag\":12}]}";
    shell.server.stub("GET /group?view=summary", 200, response);

    assertThat(shell.run("group", "list").out())
        .isEqualTo(
            """
            GROUP  CLUSTER  STATE  MEMBERS  GENERATION  LAG
            g1     c1       empty        0           4   12
            """);
    assertThat(shell.run("group", "list", "--json").out()).isEqualTo(response + "\n");
  }

  @Test
  void showsWhereAGroupIsBlockedAndOffersToSkipOnlyItsNextEvent() {
    String failure =
        """
        "lag":9,"failure":{"offset":%s,"error":"bad\\norder","count":3,\
        "first_at":"2026-01-31T12:00:00Z","last_at":"2026-01-31T12:00:04Z"}}]\
        """;
    shell.server.stub("GET /group/g1", 200, GROUP.replace("\"lag\":9}]", failure.formatted(0)));
    shell.server.stub("GET /group/g2", 200, GROUP.replace("\"lag\":9}]", failure.formatted(4)));

    assertThat(shell.run("group", "describe", "g1").out())
        .endsWith(
            """
            Blocked at offset 0 of partition 0 of topic liked.
            FAILURES  FIRST                 LAST                  ERROR
                   3  2026-01-31T12:00:00Z  2026-01-31T12:00:04Z  bad order
            Fix the consumer, or skip the event:
              $ ottla group skip --cluster=c1 --topic=liked --partition=0 --offset=0 -- g1
            """);
    assertThat(shell.run("group", "describe", "g2").out())
        .contains("Blocked at offset 4")
        .doesNotContain("ottla group skip");
  }

  @Test
  void offersToSkipTheOldestRetainedEvent() {
    String failure =
        """
        "lag":5,"failure":{"offset":4,"error":"e","count":1,\
        "first_at":"2026-01-31T12:00:00Z","last_at":"2026-01-31T12:00:00Z"}}]\
        """;
    shell.server.stub("GET /group/g1", 200, GROUP.replace("\"lag\":9}]", failure));

    assertThat(shell.run("group", "describe", "g1").out()).contains("--partition=0 --offset=4");
  }

  @Test
  void skipsAnEvent() {
    shell.server.stub("POST /group/g1/skip", 200, COMMITTED);

    assertThat(
            shell
                .run("group", "skip", "--yes", "g1", "-t=liked", "--partition=1", "--offset=5")
                .err())
        .contains("skipped offset 5 of partition 1 of topic liked for group g1");
  }

  @Test
  void describesAndDeletesGroup() {
    shell.server.stub("GET /group/g1", 200, GROUP);
    shell.server.stub("DELETE /group/g1", 204, "");

    Result described = shell.run("group", "describe", "g1");
    Result deleted = shell.run("group", "delete", "--yes", "g1");

    assertThat(described.out())
        .isEqualTo(
            """
            GROUP  CLUSTER  STATE   GENERATION  LAG  OFFSETS PARTITION
            g1     c1       stable           4    9  __consumer_offsets-2

            CONSUMER  ACTIVE  PARTITIONS
                   7  yes     liked-0

            TOPIC  PARTITION  CONSUMER  POSITION  COMMITTED  END  LAG
            liked          0         7         5          -    9    9
            """);
    assertThat(deleted.exitCode()).isZero();
  }

  @Test
  void showsOffsetsOfGroupOrConsumer() {
    shell.server.stub("GET /offset?consumer_id=7", 200, OFFSETS);

    Result groupResult = shell.run("offset", "show", "-g", "g1", "-t", "liked");
    Result consumerResult = shell.run("offset", "show", "--consumer", "7", "--json");

    assertThat(groupResult.out())
        .isEqualTo(
            """
            TOPIC  PARTITION  POSITION  COMMITTED  END  LAG
            liked          0         -          1    2    1
            liked          1         6          -    7    2
            """);
    assertThat(consumerResult.out()).isEqualTo(OFFSETS + "\n");
  }

  @Test
  void offsetShowRequiresEitherGroupAndTopicOrConsumer() {
    assertThat(shell.run("offset", "show").exitCode()).isEqualTo(2);
    assertThat(shell.run("offset", "show", "-g", "g1").exitCode()).isEqualTo(2);
    assertThat(shell.run("offset", "show", "-g", "g1", "-t", "t", "--consumer", "7").exitCode())
        .isEqualTo(2);
    assertThat(shell.server.received()).isEmpty();
  }

  @Test
  void commitsCurrentPositionsOrExplicitOffsets() {
    Result result = shell.run("offset", "commit", "--consumer", "7");
    shell.run("offset", "commit", "--consumer", "7", "-t", "liked", "--offset", "1:6");

    assertThat(result.out())
        .isEqualTo("TOPIC  PARTITION  COMMITTED\nliked          1          6\n");
    assertThat(shell.server.received().get(0).body()).isEqualTo("{\"consumer_id\":7}");
    assertThat(shell.server.received().get(1).body())
        .isEqualTo(
            "{\"consumer_id\":7,\"offsets\":"
                + "[{\"topic\":\"liked\",\"partition\":1,\"offset\":6}]}");
  }

  @Test
  void resetWithoutExecuteIsDryRun() {
    Result latest = shell.run("offset", "reset", "-g", "g1", "-t", "liked", "--to", "latest");
    Result json =
        shell.run("offset", "reset", "-g", "g1", "-t", "liked", "--to-offset", "1:6", "--json");

    assertThat(latest.exitCode()).isZero();
    assertThat(latest.out())
        .isEqualTo(
            """
            TOPIC  PARTITION  FROM  TO
            liked          0     1   2
            liked          1     -   7
            """);
    assertThat(latest.err()).contains("dry run: add --execute");
    assertThat(json.out())
        .isEqualTo(
            """
            {"group":"g1","dry_run":true,"offsets":[\
            {"topic":"liked","partition":1,"committed":null,"offset":6}]}
            """);
    assertThat(shell.server.requests()).noneMatch(request -> request.startsWith("POST"));
  }

  @Test
  void resetToTimestampFindsFirstEventAtOrAfterIt() {
    String query = "GET /events?cluster=c1&topic=liked&max_events=1&max_bytes=1&wait_ms=0";
    String from = "&from=1767225600000";
    shell.server.stub(
        query + "&partition=0" + from,
        200,
        "{\"events\":[{\"topic\":\"liked\",\"partition\":0,\"offset\":1,\"timestamp\":5,\"uid\":\"u\"}],"
            + "\"next_offset\":2,\"cursor\":\"c2\",\"last_stable_offset\":2,\"end_offset\":2}");
    shell.server.stub(
        query + "&partition=1" + from,
        200,
        "{\"events\":[],\"next_offset\":7,\"cursor\":\"c7\",\"last_stable_offset\":7,\"end_offset\":7}");

    Result result = shell.run("offset", "reset", "-g", "g1", "-t", "liked", "--to", "2026-01-01");

    assertThat(result.out()).contains("liked          0     1   1", "liked          1     -   7");
  }

  @Test
  void resetWithExecuteSendsTargetOrExplicitOffsets() {
    Result earliest =
        shell.run(
            "offset", "reset", "-g", "g1", "-t", "liked", "--to", "earliest", "--execute", "--yes");
    shell.run(
        "offset", "reset", "-g", "g1", "-t", "liked", "--to-offset", "1:6", "--execute", "--yes");

    assertThat(earliest.out())
        .isEqualTo("TOPIC  PARTITION  FROM  TO\nliked          1     -   6\n");
    assertThat(shell.server.received())
        .filteredOn(request -> request.request().startsWith("POST"))
        .extracting("body")
        .containsExactly(
            "{\"group\":\"g1\",\"topic\":\"liked\",\"to\":\"earliest\"}",
            "{\"group\":\"g1\",\"topic\":\"liked\",\"offsets\":"
                + "[{\"topic\":\"liked\",\"partition\":1,\"offset\":6}]}");
  }

  @Test
  void resetRejectsUnknownPartition() {
    Result result =
        shell.run(
            "offset",
            "reset",
            "-g",
            "g1",
            "-t",
            "liked",
            "--to-offset",
            "9:0",
            "--execute",
            "--yes");

    assertThat(result.exitCode()).isEqualTo(2);
    assertThat(result.err()).isEqualTo("ottla: liked has no partition 9\n");
  }

  @Test
  void deletesOffsetsOfOneTopic() {
    shell.server.stub("DELETE /offset?group=g1&topic=liked", 204, "");

    assertThat(shell.run("offset", "delete", "-g", "g1", "-t", "liked", "--yes").err())
        .contains("deleted the offsets of group g1 in topic liked");
  }
}
