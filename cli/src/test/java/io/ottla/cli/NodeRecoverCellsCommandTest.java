package io.ottla.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class NodeRecoverCellsCommandTest {
  private static final String REPORT =
      """
      {"executed":%s,"lost":[2,3],"warnings":["the loss is unknown"],"cells":[
        {"cluster":"main","brokers":[1,2,3],"lost_brokers":[2,3],"node":4,"obstacle":%s,"groups":[
          {"group":0,"broker":1,"last_entry_at":"2026-01-31T12:00:00Z","last_contact_at":"2026-01-31T12:05:00Z"},
          {"group":1,"broker":1,"last_entry_at":null,"last_contact_at":null}]}]}
      """;

  @AutoClose private Shell shell;

  @BeforeEach
  void start() throws IOException {
    shell = new Shell();
  }

  @Test
  void dryRunPrintsWhatIsKnownAboutTheLossAndTheCommandToRun() {
    shell.server.stub("POST /cell/recover", 200, REPORT.formatted(false, null));

    var result = shell.run("node", "recover-cells");

    assertThat(result.out())
        .contains("DATA LOSS: the loss is unknown", "2026-01-31T12:00:00Z", "an unknown time")
        .contains("last heard from a leader at 2026-01-31T12:05:00Z");
    assertThat(result.err()).contains("node recover-cells --lost 2,3 --execute");
    assertThat(shell.server.received().getFirst().body()).contains("\"execute\":false");
  }

  @Test
  void sendsTheConfirmedNodes() {
    shell.server.stub("POST /cell/recover", 200, REPORT.formatted(true, null));

    var result = shell.run("node", "recover-cells", "--lost", "2,3", "--execute", "--yes");

    assertThat(result.exitCode()).isZero();
    assertThat(shell.server.received().getFirst().body())
        .contains("{\"lost\":[2,3],\"execute\":true}");
  }

  @Test
  void failsIfACellIsNotRecovered() {
    shell.server.stub("POST /cell/recover", 200, REPORT.formatted(true, "\"no room\""));

    var result = shell.run("node", "recover-cells", "--lost", "2,3", "--execute", "--yes");

    assertThat(result.out()).contains("obstacle: no room");
    assertThat(result.exitCode()).isOne();
  }
}
