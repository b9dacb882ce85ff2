package io.ottla.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cli.Shell.Result;
import io.ottla.cli.terminal.ExitCode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests reading and erasing by key against a fake server. */
class KeyCommandsTest {
  private static final String WAITING =
      """
      {"id":"e","topic":"t","state":"running","requested_at":"2026-01-01T00:00:00Z","completed_at":null,\
      "key_count":1,"erased_events":2,"cancelled_jobs":0,"remaining_offsets":7,\
      "waiting":[{"partition":1,"reason":"open_transaction"}]}\
      """;
  private static final String READ =
      "GET /events?cluster=c1&topic=liked&key=k&max_events=100000&max_bytes=1048576"
          + "&wait_ms=0&partition=all&from=earliest&cursors=true";

  @AutoClose private Shell shell;

  @BeforeEach
  void start() throws IOException {
    shell = new Shell();
  }

  @Test
  void readContinuesPastAnEmptyPageAndEndsAlthoughEventsKeepArriving() {
    String event = "{'topic':'liked','partition':0,'offset':N,'timestamp':0,'uid':'u','value':N}";
    shell.server.stub(
        "GET /topic/liked", 200, Shell.TOPIC.replace("\"leader\":null", "\"leader\":1"));
    stubPage(READ, "'events':[],'scan_limit_reached':true,'cursor':'a'");
    stubPage(READ + "&cursor=a", "'events':[" + event.replace("N", "1") + "],'cursor':'b'");
    stubPage(READ + "&cursor=b", "'events':[" + event.replace("N", "2") + "],'cursor':'c'");

    assertThat(shell.run("consume", "liked", "--key", "k")).isEqualTo(new Result(0, "1\n", ""));
  }

  @Test
  void readSendsStoredBytesOnlyWithTheBase64Option() {
    shell.server.stub(
        "GET /topic/liked", 200, Shell.TOPIC.replace("\"leader\":null", "\"leader\":1"));
    stubPage(READ.replace("key=k", "key_base64=aw%3D%3D"), "'events':[],'cursor':'a'");

    assertThat(shell.run("consume", "liked", "--key", "aw==", "--base64"))
        .isEqualTo(new Result(0, "", ""));
  }

  @Test
  void readReportsDeletedEvents() {
    shell.server.stub(
        "GET /topic/liked", 200, Shell.TOPIC.replace("\"leader\":null", "\"leader\":1"));
    String skipped = "'skipped':[{'topic':'liked','partition':0,'from':1,'to':6}]";
    stubPage(READ, "'events':[],'cursor':'a'," + skipped);
    stubPage(READ + "&cursor=a", "'events':[],'cursor':'a'");

    assertThat(shell.run("consume", "liked", "--key", "k").err())
        .isEqualTo("ottla: offsets 1 to 5 of liked-0 were deleted before they were read\n");
  }

  private void stubPage(String request, String fields) {
    shell.server.stub(request, 200, ("{'cluster':'c1'," + fields + "}").replace('\'', '"'));
  }

  @Test
  void eraseWaitsAndReportsTheReason() {
    String completed = WAITING.replace("running", "completed");
    shell.server.stub("POST /topic/t/erasures", 202, WAITING);
    shell.server.stub("GET /topic/t/erasures/e", 200, completed);

    Result result =
        shell.run("topic", "erase", "--yes", "t", "aw==", "--base64", "--force", "--json");

    assertThat(shell.server.received().getFirst().body())
        .isEqualTo("{\"keys_base64\":[\"aw==\"],\"force\":true}");
    assertThat(result.err())
        .contains(
            "2 events erased, 7 offsets to examine; waiting in partition 1 (open_transaction)");
    assertThat(result.out()).contains("\"state\":\"completed\"");
    assertThat(result.exitCode()).isZero();
  }

  @ParameterizedTest
  @ValueSource(strings = {"topic erase t k --yes", "topic erasures t e --wait"})
  void waitForAPartialErasureFails(String command) {
    shell.server.stub("POST /topic/t/erasures", 202, WAITING);
    shell.server.stub("GET /topic/t/erasures/e", 200, WAITING.replace("running", "partial"));

    Result result = shell.run(command.split(" "));

    assertThat(result.exitCode()).isEqualTo(1);
    assertThat(result.err()).contains("erasure e is partial");
  }

  @Test
  void keyThatLooksLikeAnArgumentFileIsNotExpanded(@TempDir Path directory) throws IOException {
    shell.server.stub("POST /topic/t/erasures", 202, WAITING);
    String key = "@" + Files.writeString(directory.resolve("alice"), "bob");

    shell.run("topic", "erase", "--yes", "t", key, "--no-wait");

    assertThat(shell.server.received().getFirst().body()).contains(key).doesNotContain("bob");
  }

  @Test
  void keyThatTheLocaleCouldNotDecodeIsNotErased() {
    Result result = shell.run("topic", "erase", "--yes", "t", "caf\uFFFD", "--no-wait");

    assertThat(result.err()).contains("--keys-file");
    assertThat(shell.server.received()).isEmpty();
  }

  @Test
  void fileOfKeysMayComeFromASpreadsheet() {
    shell.server.stub("POST /topic/t/erasures", 202, WAITING);

    Result result =
        shell.runWithInput(
            "",
            "\uFEFFk\r\n\r\né",
            "topic",
            "erase",
            "--yes",
            "t",
            "--keys-file",
            "-",
            "--no-wait");

    assertThat(result.exitCode()).isZero();
    assertThat(shell.server.received().getFirst().body()).isEqualTo("{\"keys\":[\"k\",\"é\"]}");
  }

  @Test
  void keysThatHadNoEventAreNamedByTheirPlace() {
    String completed = WAITING.replace("\"running\"", "\"completed\",\"unmatched_keys\":[1]");
    shell.server.stub("POST /topic/t/erasures", 202, completed);

    Result ofFile =
        shell.runWithInput("", "bob\n\nada \n", "topic", "erase", "--yes", "t", "--keys-file", "-");
    Result ofArguments = shell.run("topic", "erase", "--yes", "t", "bob", "adda");

    assertThat(ofFile.err()).contains("no event had the key on line 3\n").doesNotContain("ada");
    assertThat(ofArguments.err()).contains("no event had key number 2\n");
  }

  @Test
  void nothingIsErasedWithoutConsentOrWithTooManyKeys() {
    shell.stubPlan("POST /topic/t/erasures", "erase the events of 1 key from topic t");

    Result declined = shell.runWithInput("012", "n\n", "topic", "erase", "t", "k");
    Result tooMany =
        shell.runWithInput(
            "", "k\n".repeat(10_001), "topic", "erase", "--yes", "t", "--keys-file", "-");

    assertThat(declined.err()).contains("erase the events of 1 key from topic t?");
    assertThat(tooMany.exitCode()).isEqualTo(ExitCode.USAGE);
    assertThat(shell.server.received()).singleElement().asString().contains("dry_run=true");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "topic erase t",
        "topic erase t k --keys-file -",
        "topic erase t --keys-file -",
        "topic erase t ! --base64",
        "topic erasures t --wait",
        "consume t --key=",
        "consume t --newest-first",
        "consume t --key k --group g",
        "consume t --key k --offset 5",
        "consume t --key k --newest-first --follow"
      })
  void invalidCommandSendsNothing(String command) {
    assertThat(shell.run(command.split(" ")).exitCode()).isEqualTo(ExitCode.USAGE);
    assertThat(shell.server.received()).isEmpty();
  }
}
