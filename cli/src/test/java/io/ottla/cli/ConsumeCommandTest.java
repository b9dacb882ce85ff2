package io.ottla.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cli.Shell.Ended;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ConsumeCommandTest {
  private static final String QUERY =
      "GET /events?cluster=c1&topic=liked&max_events=100000&max_bytes=1048576&wait_ms=1000";
  private static final String MEMBER =
      "GET /events?cluster=c1&topic=liked&max_events=100000&max_bytes=1048576&wait_ms=1000";

  private static final String LED = Shell.TOPIC.replace("\"leader\":null", "\"leader\":2");

  /** The same topic, while partition 1 has no leader and its end seems to be 6. */
  private static final String LEADERLESS =
      Shell.TOPIC.replace("liked", "moved").replace("\"end_offset\":7", "\"end_offset\":6");

  @AutoClose private Shell shell;

  /** Partition 0 has the offsets 0 and 1, partition 1 has 5 and 6. */
  @BeforeEach
  void start() throws IOException {
    shell = new Shell();
    shell.server.answer("GET /topic/liked", 200, LED);
  }

  private static String line(int partition, long offset, long timestamp, String value) {
    return String.format(
        Locale.ROOT,
        "{\"topic\":\"liked\",\"partition\":%d,\"offset\":%d,\"timestamp\":%d,\"key\":\"k%d\","
            + "\"value\":%s,\"headers\":{\"h\":\"x\"}}",
        partition,
        offset,
        timestamp,
        offset,
        value);
  }

  private void has(String request, long nextOffset, String... events) {
    shell.server.answer(
        request,
        200,
        "{\"topic\":\"liked\",\"events\":["
            + String.join(",", events)
            + "],\"next_offset\":"
            + nextOffset
            + "}");
  }

  private void hasBoth() {
    has(QUERY + "&partition=0&offset=0", 2, line(0, 0, 10, "\"a\""), line(0, 1, 30, "\"c\""));
    has(QUERY + "&partition=1&offset=5", 7, line(1, 5, 20, "\"b\""), line(1, 6, 30, "\"d\""));
  }

  @Test
  void partitionsAreMergedByTimeAndThenByNumber() {
    hasBoth();

    assertThat(shell.run("consume", "liked"))
        .isEqualTo(new Ended(0, "\"a\"\n\"b\"\n\"c\"\n\"d\"\n", ""));
  }

  @Test
  void eventsBehindTheEndOfWhenItBeganAreNotPrinted() {
    has(
        QUERY + "&partition=0&offset=0",
        3,
        line(0, 0, 1, "0"),
        line(0, 1, 2, "1"),
        line(0, 2, 3, "2"));

    assertThat(shell.run("consume", "liked", "-p", "0").out()).isEqualTo("0\n1\n");
  }

  @Test
  void aPartitionIsReadInSeveralAnswersAndAcrossGaps() {
    has(QUERY + "&partition=1&offset=5", 6);
    has(QUERY + "&partition=1&offset=6", 7, line(1, 6, 2, "6"));

    assertThat(shell.run("consume", "liked", "-p", "1").out()).isEqualTo("6\n");
  }

  @Test
  void theFormatSaysWhatIsPrinted() {
    has(QUERY + "&partition=1&offset=5", 7, line(1, 5, 20, "{\"x\": [1,\"}\"]}"));

    Ended ended = shell.run("consume", "liked", "-p1", "-f", "%T-%p@%o %t\\t%k=%v %h 100%%\\n");

    assertThat(ended.out()).isEqualTo("liked-1@5 20\tk5={\"x\": [1,\"}\"]} h=x 100%\n");
  }

  @Test
  void aTerminalIsShownControlCharactersAndAPipeGetsThem() {
    String text = "\033[2J\r\té\u009b\177";
    String base64 = Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8));
    String event =
        line(1, 5, 20, "\"" + base64 + "\"")
            .replace("\"value\"", "\"value_base64\"")
            .replace("\"k5\"", "\"\\u0007\u009b\"")
            .replace("\"x\"", "\"\\u001b\"");
    has(QUERY + "&partition=1&offset=5", 7, event);

    assertThat(shell.runOn("1", "", "consume", "liked", "-p1").out())
        .isEqualTo("\\x1b[2J\\x0d\té\\u009b\\u007f\n");
    assertThat(shell.runOn("1", "", "consume", "liked", "-p1", "-f", "\\x1b[1m%k %h").out())
        .isEqualTo("\033[1m\\x07\\u009b h=\\x1b");
    assertThat(shell.runOn("1", "", "consume", "liked", "-p1", "--json").out())
        .isEqualTo(event.replace("\u009b", "\\u009b") + "\n");
    assertThat(shell.run("consume", "liked", "-p1").out()).isEqualTo(text + "\n");
  }

  @Test
  void aTerminalIsShownBytesThatAreNoText() {
    has(
        QUERY + "&partition=1&offset=5",
        7,
        line(1, 5, 20, "\"m2HD\"").replace("\"value\"", "\"value_base64\""));

    assertThat(shell.runOn("1", "", "consume", "liked", "-p1").out()).isEqualTo("\\x9ba\\xc3\n");
  }

  @Test
  void jsonIsTheServersLine() {
    has(QUERY + "&partition=1&offset=5", 7, line(1, 5, 20, "1"), line(1, 6, 20, "2"));

    assertThat(shell.run("consume", "liked", "-p1", "--json").out())
        .isEqualTo(line(1, 5, 20, "1") + "\n" + line(1, 6, 20, "2") + "\n");
  }

  @Test
  void readingStartsWhereItIsTold() {
    has(QUERY + "&partition=0&offset=1", 2, line(0, 1, 1, "\"last\""));
    has(QUERY + "&partition=1&offset=6", 7, line(1, 6, 2, "\"last too\""));
    String atTime = QUERY.replace("wait_ms=1000", "wait_ms=0") + "&partition=0&from=1767225600000";
    has(atTime, 2, line(0, 1, 1, "\"late\""));

    assertThat(shell.run("consume", "liked", "-o", "-1").out())
        .isEqualTo("\"last\"\n\"last too\"\n");
    assertThat(shell.run("consume", "liked", "-p0", "-o", "1").out()).isEqualTo("\"last\"\n");
    assertThat(shell.run("consume", "liked", "-o", "end").out()).isEmpty();
    assertThat(shell.run("consume", "liked", "-p0", "-o", "@2026-01-01T00:00:00Z").out())
        .isEqualTo("\"late\"\n");
  }

  @Test
  void anOffsetOfATopicWithOnePartitionNeedsNoMore() {
    String one = Shell.TOPIC.replaceFirst(",\\{\"partition\":1.*", "]}");
    shell.server.answer("GET /topic/one", 200, one);
    has(QUERY.replace("liked", "one") + "&partition=0&offset=1", 2, line(0, 1, 1, "\"last\""));

    assertThat(shell.run("consume", "one", "-o", "1").out()).isEqualTo("\"last\"\n");
    assertThat(shell.run("consume", "liked", "-o", "1"))
        .isEqualTo(
            new Ended(
                2, "", "ottla: every partition counts its own offsets: say --partition too\n"));
  }

  @Test
  void readingEndsWhereItIsTold() {
    hasBoth();
    String first = "GET /events?cluster=c1&topic=liked&max_events=1&max_bytes=1&wait_ms=0";
    has(first + "&partition=0&from=25", 2, line(0, 1, 30, "\"c\""));
    has(first + "&partition=1&from=25", 7, line(1, 6, 30, "\"d\""));

    assertThat(shell.run("consume", "liked", "--until", "@25").out()).isEqualTo("\"a\"\n\"b\"\n");
    assertThat(shell.run("consume", "liked", "-p0", "--until", "1").out()).isEqualTo("\"a\"\n");
    assertThat(shell.run("consume", "liked", "--until", "-1").out()).isEqualTo("\"a\"\n\"b\"\n");
    assertThat(shell.run("consume", "liked", "--until", "beginning").out()).isEmpty();
  }

  @Test
  void whatHasNoValueIsToldApartFromTheTextNull() {
    has(
        QUERY + "&partition=0&offset=0",
        2,
        "{\"topic\":\"liked\",\"partition\":0,\"offset\":0,\"timestamp\":1,\"key\":null,"
            + "\"value\":null,\"headers\":{}}",
        "{\"topic\":\"liked\",\"partition\":0,\"offset\":1,\"timestamp\":1,\"key\":\"\","
            + "\"value_base64\":\"bnVsbA==\",\"headers\":{}}");

    assertThat(shell.run("consume", "liked", "-p0").out()).isEqualTo("null\nnull\n");
    assertThat(shell.run("consume", "liked", "-p0", "--null", "-").out()).isEqualTo("-\nnull\n");
    assertThat(shell.run("consume", "liked", "-p0", "-f", "%K %V|").out()).isEqualTo("-1 -1|0 4|");
  }

  @Test
  void theDelimiterStandsBehindEachValueUnlessTheInputHadNone() {
    has(
        QUERY + "&partition=1&offset=5",
        7,
        line(1, 5, 20, "1").replace("{\"h\":\"x\"}", "{\"ottla-line-end\":\"crlf\"}"),
        line(1, 6, 20, "[2,\r\n3]").replace("{\"h\":\"x\"}", "{\"ottla-line-end\":\"none\"}"));

    assertThat(shell.run("consume", "liked", "-p1").out()).isEqualTo("1\r\n[2,\r\n3]");
    assertThat(shell.run("consume", "liked", "-p1", "-d", "\\0").out()).isEqualTo("1\0[2,\r\n3]");
    assertThat(shell.run("consume", "liked", "-p1", "-d", "").out()).isEqualTo("1[2,\r\n3]");
    assertThat(shell.runOn("1", "", "consume", "liked", "-p1").out()).endsWith("3]\n");
    assertThat(shell.run("consume", "liked", "-p1", "--json").out().lines())
        .hasSize(2)
        .last()
        .asString()
        .contains("\"key\":\"k6\",\"value_base64\":\"WzIsDQozXQ==\",\"headers\":{");
  }

  @Test
  void itStopsAfterSoManyAndAsksForNoMore() {
    String query = QUERY.replace("max_events=100000", "max_events=1");
    has(query + "&partition=0&offset=0", 1, line(0, 0, 10, "\"a\""));
    has(query + "&partition=1&offset=5", 6, line(1, 5, 20, "\"b\""));

    assertThat(shell.run("consume", "liked", "-c", "1").out()).isEqualTo("\"a\"\n");
  }

  @Test
  void followingGoesOnBehindTheEnd() {
    has(
        QUERY + "&partition=0&offset=0",
        3,
        line(0, 0, 1, "0"),
        line(0, 1, 2, "1"),
        line(0, 2, 3, "2"));
    String waiting = QUERY.replace("wait_ms=1000", "wait_ms=10000");
    has(
        waiting.replace("max_events=100000", "max_events=4") + "&partition=0&offset=3",
        4,
        line(0, 3, 4, "3"));
    has(
        QUERY.replace("max_events=100000", "max_events=4") + "&partition=0&offset=0",
        3,
        line(0, 0, 1, "0"),
        line(0, 1, 2, "1"),
        line(0, 2, 3, "2"));

    Ended ended = shell.run("consume", "liked", "-p0", "--follow", "-c", "4");

    assertThat(ended.out()).isEqualTo("0\n1\n2\n3\n");
  }

  @Test
  void bytesThatAreNotJsonComeBackAsTheyWere() {
    has(
        QUERY + "&partition=0&offset=0",
        2,
        "{\"topic\":\"liked\",\"partition\":0,\"offset\":0,\"timestamp\":1,"
            + "\"key_base64\":\"aw==\",\"value_base64\":\"cGxhaW4gdGV4dA==\",\"headers\":{}}",
        "{\"topic\":\"liked\",\"partition\":0,\"offset\":1,\"timestamp\":1,"
            + "\"key\":\"\\u00e9\\n\",\"value\":null,\"header_list\":"
            + "[{\"name\":\"a\",\"value\":\"1\"},{\"name\":\"a\",\"value_base64\":\"/w==\"}]}");

    assertThat(shell.run("consume", "liked", "-p0", "-f", "%k|%v|%h;").out())
        .isEqualTo("k|plain text|;\u00e9\n|null|a=1,a=/w==;");
  }

  @Test
  void aServerThatHasNoLeaderJustNowIsAskedAgain() {
    String request = QUERY + "&partition=1&offset=5";
    shell.server.answer(request, 503, "{\"code\":\"no_leader\",\"retriable\":true}");
    has(request, 7, line(1, 5, 20, "1"));

    assertThat(shell.run("consume", "liked", "-p1").out()).isEqualTo("1\n");
  }

  @Test
  void anEndThatNoLeaderHasToldIsAskedForAgain() {
    String query = QUERY.replace("liked", "moved");
    shell.server.answer("GET /topic/moved", 200, LEADERLESS);
    shell.server.answer("GET /topic/moved?cluster=c1", 200, LEADERLESS);
    shell.server.answer("GET /topic/moved?cluster=c1", 200, LED.replace("liked", "moved"));
    has(query + "&partition=1&offset=5", 6, line(1, 5, 1, "5"));
    has(query + "&partition=1&offset=6", 7, line(1, 6, 2, "6"));

    assertThat(shell.run("consume", "moved", "-p1").out()).isEqualTo("5\n6\n");
  }

  @Test
  void aTimeThatNoLeaderHasLookedUpIsAskedForAgain() {
    String at =
        "GET /events?cluster=c1&topic=liked&max_events=1&max_bytes=1&wait_ms=0&partition=1&from=25";
    shell.server.answer(at, 200, "{\"events\":[],\"next_offset\":5,\"leader\":false}");
    has(at, 7, line(1, 6, 30, "6"));
    has(QUERY + "&partition=1&offset=5", 7, line(1, 5, 20, "5"), line(1, 6, 30, "6"));

    assertThat(shell.run("consume", "liked", "-p1", "--until", "@25").out()).isEqualTo("5\n");
  }

  @Test
  void aStartThatRetentionRemovedIsAskedForAgainByItsOffset() {
    String atTime = QUERY.replace("wait_ms=1000", "wait_ms=0") + "&partition=0&from=1767225600000";
    shell.server.answer(atTime, 410, "{\"code\":\"offset_out_of_range\",\"start_offset\":1}");
    String fromStart = QUERY + "&partition=0&offset=1";
    shell.server.answer(fromStart, 503, "{\"code\":\"no_leader\",\"retriable\":true}");
    has(fromStart, 2, line(0, 1, 1, "\"left\""));

    assertThat(shell.run("consume", "liked", "-p0", "-o", "@2026-01-01T00:00:00Z"))
        .isEqualTo(new Ended(0, "\"left\"\n", ""));
  }

  @Test
  void whatDoesNotFitTogetherIsNotSent() {
    for (List<String> options :
        List.of(
            List.of("--lag"),
            List.of("--follow", "--until", "7"),
            List.of("--json", "-d", ","),
            List.of("-d", "\\q"),
            List.of("-o", "@soon"),
            List.of("-g", "g", "-p", "0"),
            List.of("-g", "g", "-o", "-5"),
            List.of("--json", "-f", "%v"),
            List.of("-f", "%x"),
            List.of("-f", "50%"),
            List.of("-c", "-1"))) {
      String[] command = new String[options.size() + 2];
      command[0] = "consume";
      command[1] = "liked";
      for (int i = 0; i < options.size(); i++) {
        command[i + 2] = options.get(i);
      }
      assertThat(shell.run(command).exitCode()).as(options.toString()).isEqualTo(2);
    }
    assertThat(shell.server.received()).isEmpty();
  }

  private void member(String request, String cursor, String... events) {
    shell.server.answer(
        request,
        200,
        "{\"consumer_id\":9,\"events\":["
            + String.join(",", events)
            + "],\"cursor\":\""
            + cursor
            + "\"}");
  }

  @Test
  void aMemberCommitsWhatItPrintedBeforeItPollsAgainAndLeaves() {
    standsAt(7);
    member(MEMBER + "&group=g&from=latest&auto_commit=false", "c1", line(0, 0, 1, "1"));
    member(MEMBER + "&consumer_id=9&cursor=c1&auto_commit=false", "c2");
    shell.server.answer("POST /offset", 200, "{\"group\":\"g\",\"committed\":[]}");
    shell.server.answer("DELETE /consumer/9", 204, "");

    Ended ended = shell.run("consume", "liked", "-g", "g", "-o", "end");

    assertThat(ended).isEqualTo(new Ended(0, "1\n", ""));
    assertThat(shell.server.requests())
        .containsExactly(
            "GET /topic/liked",
            MEMBER + "&group=g&from=latest&auto_commit=false",
            "POST /offset",
            MEMBER + "&consumer_id=9&cursor=c1&auto_commit=false",
            "GET /group/g?cluster=c1",
            "DELETE /consumer/9");
    assertThat(shell.server.received().get(2).body())
        .isEqualTo(
            "{\"consumer_id\":9,\"offsets\":"
                + "[{\"topic\":\"liked\",\"partition\":0,\"offset\":1}]}");
  }

  @Test
  void aMemberThatHasEnoughCommitsOnlyWhatItPrinted() {
    member(
        MEMBER.replace("max_events=100000", "max_events=1")
            + "&group=g&from=earliest&auto_commit=false",
        "c1",
        line(0, 0, 1, "1"),
        line(1, 5, 1, "2"));
    shell.server.answer("POST /offset", 200, "{\"group\":\"g\",\"committed\":[]}");
    shell.server.answer("DELETE /consumer/9", 204, "");

    Ended ended = shell.run("consume", "liked", "-g", "g", "-c", "1");

    assertThat(ended.out()).isEqualTo("1\n");
    assertThat(shell.server.received().get(2).body()).doesNotContain("\"partition\":1");
  }

  @Test
  void aPartitionThatIsAnothersByNowIsExitCode5AndTheOthersAreCommitted() {
    member(
        MEMBER + "&group=g&from=earliest&auto_commit=false",
        "c1",
        line(0, 0, 1, "1"),
        line(1, 5, 1, "2"));
    member(MEMBER + "&consumer_id=9&cursor=c1&auto_commit=false", "c2");
    standsAt(7);
    String refused = "{\"code\":\"not_assigned\",\"detail\":\"not yours\"}";
    shell.server.answer("POST /offset", 409, refused);
    shell.server.answer("POST /offset", 200, "{\"group\":\"g\",\"committed\":[]}");
    shell.server.answer("POST /offset", 409, refused);
    shell.server.answer("DELETE /consumer/9", 204, "");

    Ended ended = shell.run("consume", "liked", "-g", "g");

    assertThat(ended)
        .isEqualTo(new Ended(5, "1\n2\n", "ottla: not committed: not yours (not_assigned)\n"));
  }

  @Test
  void aMemberReadsOnWhileOneOfItsPartitionsIsBeforeItsEnd() {
    member(MEMBER + "&group=g&from=earliest&auto_commit=false", "c1", line(0, 2, 1, "\"late\""));
    member(MEMBER + "&consumer_id=9&cursor=c1&auto_commit=false", "c2", line(1, 6, 1, "6"));
    member(MEMBER + "&consumer_id=9&cursor=c2&auto_commit=false", "c3", line(0, 3, 1, "\"late\""));
    standsAt(6);
    standsAt(7);
    shell.server.answer("POST /offset", 200, "{\"group\":\"g\",\"committed\":[]}");
    shell.server.answer("DELETE /consumer/9", 204, "");

    assertThat(shell.run("consume", "liked", "-g", "g")).isEqualTo(new Ended(0, "6\n", ""));
  }

  /** The server gives a member nothing of a partition while it has no leader. */
  @Test
  void anEmptyAnswerDoesNotEndAMemberThatIsBeforeAnEnd() {
    member(MEMBER + "&group=g&from=earliest&auto_commit=false", "c1");
    member(MEMBER + "&consumer_id=9&cursor=c1&auto_commit=false", "c2", line(1, 6, 1, "6"));
    member(MEMBER + "&consumer_id=9&cursor=c2&auto_commit=false", "c3");
    standsAt(6);
    standsAt(7);
    shell.server.answer("POST /offset", 200, "{\"group\":\"g\",\"committed\":[]}");
    shell.server.answer("DELETE /consumer/9", 204, "");

    assertThat(shell.run("consume", "liked", "-g", "g")).isEqualTo(new Ended(0, "6\n", ""));
  }

  /** Has the next description of the group show this position in partition 1. */
  private void standsAt(int position) {
    String group =
        "{\"group\":\"g\",\"cluster\":\"c1\",\"state\":\"stable\",\"generation\":1,\"members\":[],"
            + "\"partitions\":[{\"topic\":\"liked\",\"partition\":0,\"owner\":9,\"position\":3},"
            + "{\"topic\":\"liked\",\"partition\":1,\"owner\":9,\"position\":%d}],"
            + "\"lag\":0,\"offsets_topic\":\"o\",\"offsets_partition\":0}";
    shell.server.answer(
        "GET /group/g?cluster=c1", 200, group.replace("%d", Integer.toString(position)));
  }
}
