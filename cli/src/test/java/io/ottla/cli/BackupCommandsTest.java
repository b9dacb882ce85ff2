package io.ottla.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cli.Shell.Result;
import io.ottla.testkit.FakeServer.RecordedRequest;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BackupCommandsTest {
  private static final String POINT =
      "{\"cluster\":\"c1\",\"restore_point\":7,\"time\":\"2026-01-31T10:00:00Z\"}";

  @AutoClose private final Shell shell = new Shell();

  BackupCommandsTest() throws IOException {}

  @Test
  void statusDistinguishesEqualNamesAndFailsOnErrors() {
    shell.server.stub(
        "GET /backup",
        200,
        """
        {"bucket":"/b","error":null,"clusters":[{"name":"c1","id":"old","state":"deleted"},
        {"name":"c1","id":"new","state":"failing","lag_ms":1500,"error":"access was denied"}],
        "deleted_topics":[{"cluster":"c1","name":"orders","topic_id":"id-7","deleted_at":"2026-01-31T10:00:00Z"}]}
        """);

    Result result = shell.run("backup", "status");

    assertThat(result.out())
        .contains("c1-old", "c1-new", "1.5 s", "DELETED TOPIC", "orders", "id-7");
    assertThat(result.err()).contains("c1: access was denied");
    assertThat(result.exitCode()).isEqualTo(1);
  }

  @Test
  void statusSaysWhichBackupsItHasNotChecked() {
    shell.server.stub(
        "GET /backup",
        200,
        """
        {"bucket":"/b","clusters":[{"name":"c1","id":"a","state":"detached","damage":null},
        {"name":"c2","id":"b","state":"active","damage":[]}]}
        """);

    assertThat(shell.run("backup", "status").out())
        .contains("c1: not checked for damage", "ottla backup verify")
        .doesNotContain("c2: not checked");
  }

  @Test
  void statusWarnsOfDeletedEvents() {
    shell.server.stub(
        "GET /backup",
        200,
        """
        {"bucket":"/b","clusters":[{"name":"c1","id":"a","state":"deleted","erasure_warning":"too old"}]}
        """);

    assertThat(shell.run("backup", "status").err()).contains("warning: c1: too old");
  }

  @Test
  void initPrintsTheWarning() {
    shell.server.stub("POST /backup/init", 200, "{\"warning\":\"it is on the same device\"}");

    assertThat(shell.run("backup", "init", "--force").err()).contains("it is on the same device");
    assertThat(shell.server.received().getFirst().body()).isEqualTo("{\"force\":true}");
  }

  @Test
  void damageAndAcceptedLossAreListed() {
    String range = "\"topic\":\"t\",\"partition\":0,\"first_offset\":10,\"last_offset\":19";
    shell.server.stub(
        "GET /backup",
        200,
        """
        {"bucket":"/b","clusters":[{"name":"c1","id":"id","state":"damaged",
        "damage":[{"object":"segment/s","reason":"missing",%s}]}]}
        """
            .formatted(range));
    String point = POINT.replaceFirst("\\{", "{\"lost\":[{" + range + "}],");
    shell.server.stub("POST /cluster/c1/backup", 200, point);
    stubRestore(point);
    String offsets = "offsets 10 to 19 of partition 0 of topic t";

    shell.stubPlan(
        "POST /cluster/c1/backup", "back up cluster c1", "Known to be unavailable: 10 events.");

    assertThat(shell.run("backup", "status").out()).contains("segment/s is missing", offsets);
    assertThat(
            shell
                .runWithInput("012", "\n", "backup", "now", "--cluster", "c1", "--accept-loss")
                .err())
        .contains("unavailable: 10 events", "[y/N]", "nothing was changed");
    assertThat(shell.run("backup", "now", "--cluster", "c1", "--accept-loss", "--yes").err())
        .contains("lost " + offsets);
    assertThat(shell.run("restore", "--accept-loss").err()).contains("lost " + offsets);
    assertThat(shell.server.received())
        .filteredOn(request -> request.request().matches("POST [^?]*"))
        .extracting(RecordedRequest::body)
        .containsExactly("{\"accept_loss\":true}", "{\"accept_loss\":true}");
  }

  @Test
  void oneOffBackupSendsAnAbsolutePath() {
    shell.server.stub("POST /cluster/c1/backup", 200, POINT);

    Result result = shell.run("backup", "now", "--cluster", "c1", "--to", "saved");

    Path path = Path.of("saved").toAbsolutePath();
    assertThat(shell.server.received().getFirst().body()).isEqualTo("{\"to\":\"" + path + "\"}");
    assertThat(result.out()).contains(path + " on the server");
  }

  private void stubRestore(String result) {
    stubRestoreStatus("\"state\":\"succeeded\",\"result\":" + result);
  }

  private void stubRestoreStatus(String outcome) {
    shell.server.stub(
        "POST /restore",
        202,
        """
        {"id":"r1","state":"running","progress":{"phase":"reading","done_bytes":0,"total_bytes":0}}
        """);
    shell.server.stub("GET /restore/r1", 200, "{\"id\":\"r1\"," + outcome + "}");
  }

  @Test
  void restoreThatFailsAfterItsStartFailsTheCommand() {
    stubRestoreStatus(
        """
        "state":"failed","error":{"status":409,"code":"cluster_exists","detail":"use \\"rewind\\""}
        """);

    Result result = shell.run("restore");

    assertThat(result.err()).contains("use --rewind (cluster_exists)");
    assertThat(result.exitCode()).isEqualTo(1);
  }

  @Test
  void rewindAsksUnlessItIsADryRun() {
    stubRestore(POINT);

    Result refused = shell.runWithInput("012", "\n", "restore", "c1", "--rewind", "--at=10m");
    Result dryRun =
        shell.runWithInput("012", "\n", "restore", "c1", "--rewind", "--at=10m", "--dry-run");

    assertThat(refused.err()).contains("Discard all changes of cluster c1", "nothing was changed");
    assertThat(dryRun.err()).contains("would restore cluster c1", "lost events: unknown");
    assertThat(shell.server.received())
        .filteredOn(request -> request.request().startsWith("POST"))
        .singleElement()
        .satisfies(
            request -> assertThat(request.body()).contains("\"rewind\":true", "\"dry_run\":true"));
  }

  @Test
  void restoreSendsOnlyTheGivenOptions() {
    stubRestore(POINT);

    Result drill = shell.run("restore", "c1", "--at", "2026-01-31T12:00+02:00", "--drill");
    shell.run("restore", "--topic", "t", "--as", "u", "--commits");
    shell.run("restore", "--into", "c2", "--no-commits", "--replay-queues");

    assertThat(drill.err())
        .contains("restored cluster c1 as of 2026-01-31T10:00:00Z", "not backed up");
    assertThat(shell.server.received())
        .filteredOn(request -> request.request().startsWith("POST"))
        .extracting(RecordedRequest::body)
        .containsExactly(
            "{\"cluster\":\"c1\",\"at\":\"2026-01-31T10:00:00Z\",\"drill\":true}",
            "{\"topics\":[\"t\"],\"as\":\"u\",\"commits\":true}",
            "{\"into\":\"c2\",\"commits\":false,\"queues\":\"replay\"}");
  }

  @Test
  void restoreNamesTheHolderThatCanBeRetired() {
    stubRestore(POINT);
    shell.server.stub(
        "GET /backup/c1/leases",
        200,
        """
        {"leases":[{"holder":"old","state":"expired","local":false,"expires_at":"2026-01-31T10:00:00Z"},
        {"holder":"new","state":"active","local":true,"expires_at":"2026-01-31T11:00:00Z"}]}
        """);
    shell.server.stub("DELETE /backup/c1/leases/old", 204, "");

    assertThat(shell.run("restore").err())
        .contains("ottla backup retire c1 old")
        .doesNotContain("c1 new");
    assertThat(shell.run("backup", "leases", "c1").out()).contains("old", "expired", "elsewhere");
    assertThat(shell.run("backup", "retire", "c1", "old", "--yes").exitCode()).isZero();
    assertThat(shell.server.requests()).contains("DELETE /backup/c1/leases/old");
  }

  @Test
  void restoreOfTopicsReportsWhatQueuesDo() {
    stubRestore(
        """
        {"cluster":"c1","time":"2026-01-31T10:00:00Z","topics":["t"],"scheduled_events":2,
        "restored_queues":["r"],"continued_queues":["a"],"replayed_queues":["b"],"missing_queues":["c"]}
        """);

    assertThat(shell.run("restore", "--topic", "t").err())
        .contains(
            "dead letters again: r\n",
            "not due yet: a\n",
            "including cancelled jobs: b\n",
            "unfinished jobs): c\n",
            "warning: 2 delayed jobs");
  }

  @ParameterizedTest
  @CsvSource({
    "0, 0, no events or jobs are missing",
    "5, 1, warning: up to 5 events and 1 job are missing",
    "0, 2, warning: up to 0 events and 2 jobs are missing",
    "null, null, warning: it is unknown how many later events and jobs are missing"
  })
  void restoreOfTopicsReportsItsLoss(String events, String jobs, String expected) {
    String loss = "{\"lost_events\":%s,\"lost_jobs\":%s,".formatted(events, jobs);
    stubRestore(POINT.replaceFirst("\\{", loss));

    assertThat(shell.run("restore", "--topic", "t").err()).contains(expected);
  }

  @Test
  void restoreTimeMustBeUnambiguousAndInThePast() {
    assertThat(shell.run("restore", "--at", "2026-01-31").err()).contains("a time of day");
    assertThat(shell.run("restore", "--at", "2026-01-31T12:00").err()).contains("no zone offset");
    assertThat(shell.run("backup", "verify", "saved", "--at", "9999-01-31T12:00Z").err())
        .contains("is in the future");
    assertThat(shell.server.requests()).isEmpty();
  }

  @Test
  void mistypedLocationIsAUsageError() {
    assertThat(shell.run("backup", "now", "--to", "s3:/name").exitCode()).isEqualTo(2);
    assertThat(shell.run("restore", "s3://name").err()).contains("use --from");
    assertThat(shell.server.requests()).isEmpty();
  }
}
