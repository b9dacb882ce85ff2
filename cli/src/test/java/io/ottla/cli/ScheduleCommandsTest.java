package io.ottla.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cli.Shell.Result;
import io.ottla.cli.terminal.ExitCode;
import java.io.IOException;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ScheduleCommandsTest {
  private static final String FAILING =
      """
      {"name":"s","cluster":"c","cron":"0 3 * * *","time_zone":"UTC","topic":"t","key":null,
       "value":{"n": 1.10},"headers":{"a":"b"},"paused":false,"owner":"anonymous",
       "next_times":["2027-01-02T03:00:00Z"],"error":"the topic is gone",
       "last_event":{"topic":"t","partition":1,"offset":7,"scheduled_at":"2027-01-01T03:00:00Z",
                     "missed":2}}
      """;

  @AutoClose private Shell shell;

  @BeforeEach
  void start() throws IOException {
    shell = new Shell();
  }

  @Test
  void describeShowsTheEventTheMissedTimesAndTheError() {
    shell.server.stub("GET /schedule/s", 200, FAILING);

    assertThat(shell.run("schedule", "describe", "s").out())
        .contains("failing", "{\"n\": 1.10}", "a=b", "2 missed", "offset 7", "the topic is gone");
  }

  @Test
  void alterSendsOnlyTheGivenSettingsAndAnEmptyOptionRemovesOne() {
    shell.server.stub("PATCH /schedule/s", 200, FAILING);

    shell.run("schedule", "alter", "s", "--key", "", "-H", "", "--no-paused", "--value", "1.10");

    assertThat(shell.server.received().getLast().body())
        .isEqualTo("{\"key\":null,\"headers\":{},\"paused\":false,\"value\":1.10}");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", " --value text", " --value 1,2", " -H a", " -H a=1 -H a=2"})
  void invalidChangeIsRejectedWithoutARequest(String options) {
    Result result = shell.run(("schedule alter s" + options).split(" "));

    assertThat(result.exitCode()).as(result.err()).isEqualTo(ExitCode.USAGE);
    assertThat(shell.server.received()).isEmpty();
  }

  @Test
  void runWithAnUnknownOutcomeIsReportedAndNotRetried() {
    shell.server.stub(
        "POST /schedule/s/run",
        503,
        "{\"code\":\"not_committed\",\"detail\":\"d\",\"retriable\":true,\"may_be_appended\":true}");

    Result result = shell.run("schedule", "run-now", "s");

    assertThat(result.exitCode()).isNotZero();
    assertThat(result.err()).contains("may have been published");
    assertThat(shell.server.received()).hasSize(1);
  }
}
