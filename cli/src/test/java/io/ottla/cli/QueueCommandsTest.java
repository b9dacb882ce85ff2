package io.ottla.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cli.Shell.Result;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class QueueCommandsTest {
  @AutoClose private Shell shell;

  @BeforeEach
  void start() throws IOException {
    shell = new Shell();
  }

  @Test
  void discardOfAnotherEventIsNotFound() {
    shell.server.stub("POST /queue/q/discard", 200, "{\"count\":0}");

    assertThat(
            shell
                .run("job", "discard", "--yes", "q", "--topic=t", "--partition=0", "--offset=7")
                .exitCode())
        .isEqualTo(3);
  }

  @Test
  void redriveAndDiscardRequireEitherASelectorOrAll() {
    for (String verb : List.of("redrive", "discard")) {
      shell.stubPlan("POST /queue/q/" + verb, verb);
      shell.server.stub("POST /queue/q/" + verb + "?confirm=c", 200, "{\"count\":0}");

      assertThat(shell.run("job", verb, "q").exitCode()).isEqualTo(2);
      assertThat(shell.run("job", verb, "q", "--topic=t").exitCode()).isEqualTo(2);
      assertThat(shell.run("job", verb, "q", "--topic=t", "--all").exitCode()).isEqualTo(2);
      assertThat(shell.run("job", verb, "q", "--all").exitCode()).isZero();
    }
  }

  @Test
  void redriveDoesNotCountWhatTheFilterRemoves() {
    shell.server.stub("POST /queue/q/redrive", 200, "{\"count\":7,\"filtered\":3}");

    assertThat(shell.run("job", "redrive", "q", "--all", "--yes").err())
        .contains("jobs requeued: 4", "jobs removed by the queue's filter: 3");
  }

  @Test
  void changeByConditionsShowsItsCountFirst() {
    shell.stubPlan("POST /queue/q/cancel", "cancel", "This would cancel 7 jobs.");
    shell.server.stub(
        "POST /queue/q/cancel?confirm=c", 200, "{\"count\":7,\"skipped\":2,\"jobs\":[]}");

    assertThat(
            shell
                .runWithInput(
                    "012", "y\n", "job", "cancel", "q", "--state=retrying", "--error=timeout")
                .err())
        .containsSubsequence("would cancel 7 jobs", "jobs cancelled: 7", "of their state: 2");
    assertThat(shell.run("job", "cancel", "q", "a", "--key=k").exitCode()).isEqualTo(2);
  }

  @Test
  void listFollowsTheNextCursor() {
    String page =
        "{\"groups\":[{\"group\":\"%s\",\"cluster\":\"c\",\"state\":\"empty\",\"generation\":1,\"active_members\":0}],\"next_cursor\":%s}";
    shell.server.stub("GET /group?view=summary", 200, page.formatted("first", "\"c\""));
    shell.server.stub("GET /group?view=summary&cursor=c", 200, page.formatted("second", "null"));

    assertThat(shell.run("group", "list").out()).contains("first", "second");
  }

  @Test
  void changeOfAJobNamesTheJobsThatCouldNotBeRead() {
    shell.server.stub(
        "POST /queue/q/cancel",
        200,
        """
        {"jobs":[{"topic":"t","partition":0,"offset":35}],
        "unreadable":[{"topic":"t","partition":0,"first_offset":0,"last_offset":29,"count":30}]}
        """);

    assertThat(shell.run("job", "cancel", "--yes", "q", "a").err())
        .contains("offset 35 of t-0 is cancelled", "30 jobs at offsets 0 to 29 of t-0");
  }

  @Test
  void resendContinuesWhileTheQueueIsFullAndAddsUpWhatItLeftOut() {
    String request = "POST /queue/q/resend?cluster=c1";
    shell.server.stub(
        request, 200, "{\"count\":999,\"pending\":0,\"cancelled\":1,\"next_cursor\":\"a\"}");
    shell.server.stub(
        request, 429, "{\"code\":\"too_many_queues\",\"retriable\":false,\"detail\":\"full\"}");
    shell.server.stub(request, 200, "{\"count\":2,\"pending\":3,\"maybe_cancelled\":4}");

    String summary =
        "events queued again: 1001, already pending: 3, left out as cancelled: 1, left out as"
            + " possibly cancelled (see --force): 4\n";
    assertThat(shell.run("queue", "resend", "q", "--since=0", "--cluster=c1"))
        .isEqualTo(new Result(0, "", summary));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "queue alter q",
        "queue clear-key q ! --base64",
        "job cancel q",
        "job cancel q id --topic t --partition 0 --offset 0",
        "job cancel q --offset 0",
        "job reschedule q id",
        "job reschedule q id --delay 1ms --due-at 1",
        "job list q waiting",
        "job list q ready --limit 0",
        "webhook create w t",
        "webhook alter w",
        "webhook alter w -H a",
        "webhook alter w -H a=1 -H a=2",
        "webhook alter w -H a=b --no-headers",
        "queue resend q --filter true",
        "queue resend q --partition 0 --offset 0 --except-filter true",
        "webhook resend w",
        "webhook resend w --since 0 --partition 0",
        "webhook resend w --until 1 --partition 0 --offset 0",
        "produce t --delay 1ms --due-at 1",
        "work q --postpone 0s -- true"
      })
  void incompleteOrContradictoryOptionsAreRejected(String command) {
    Result result = shell.run(command.split(" "));

    assertThat(result.exitCode()).isEqualTo(2);
    assertThat(shell.server.received()).isEmpty();
  }
}
