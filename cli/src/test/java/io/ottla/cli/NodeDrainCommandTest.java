package io.ottla.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class NodeDrainCommandTest {
  private static final String NODES =
      """
      {"nodes":[{"id":4,"url":"http://h","state":"up","controller":false,"voter":false,
      "voter_in_sync":false,"version":"1","draining":false,"brokers":[],
      "unused":{"detail":"too few brokers","command":"ottla cluster alter main --brokers 6"}}],
      "moves":[{"cluster":null,"broker":null,"from":2,"to":4,"step":"handover","percent":0}],
      "waiting":[
      {"node":3,"cluster":null,"broker":null,"reason":"node_stale","detail":"check its disk"},
      {"node":3,"cluster":"main","broker":2,"reason":"no_disk_space","detail":"free 9 MiB"}]}
      """;

  @AutoClose private Shell shell;

  @BeforeEach
  void start() throws IOException {
    shell = new Shell();
    shell.server.stub("GET /node", 200, NODES);
    shell.server.stub("POST /node/3/drain", 200, NODES);
  }

  @Test
  void drainAndListExplainWaitsAndUnusedNodes() {
    assertThat(shell.run("node", "drain", "3").out())
        .contains(
            "moving the voter from node 2 to 4",
            "waiting to move the voter from node 3 (node_stale): check its disk",
            "waiting to move broker 2 of main from node 3 (no_disk_space): free 9 MiB",
            "node 4 is unused: too few brokers",
            "to use it, run: ottla cluster alter main --brokers 6")
        .isEqualTo(shell.run("node", "list").out());
  }

  @Test
  void listMarksBrokersThatAreNotInSync() {
    String brokers = "[{\"id\":1,\"in_sync\":true},{\"id\":4,\"in_sync\":false}]";
    shell.server.stub("GET /node", 200, _ -> NODES.replace("[]", brokers));

    assertThat(shell.run("node", "list").out()).contains("up, 1 broker not in sync");
  }

  @Test
  void listExplainsMissingController() {
    assertThat(shell.run("node", "list").out())
        .contains("no controller is known", "ottla node recover-quorum");
  }

  @Test
  void listSuggestsNoRecoveryWhileThereIsController() {
    shell.server.stub(
        "GET /node", 200, _ -> NODES.replace("\"controller\":false", "\"controller\":true"));

    assertThat(shell.run("node", "list").out()).contains(" yes ").doesNotContain("recover-quorum");
  }

  @Test
  void listShowsEachNode() {
    String node =
        "{\"id\":2,\"url\":\"http://h:8080\",\"state\":\"up\",\"controller\":true,"
            + "\"voter\":true,\"voter_in_sync\":true,\"draining\":false,"
            + "\"brokers\":[{\"id\":2,\"in_sync\":true}]}";
    shell.server.stub("GET /node", 200, _ -> "{\"nodes\":[" + node + "]}");

    assertThat(shell.run("node", "list").out()).containsPattern("2 +up +yes +1 +http://h:8080");
  }

  @Test
  void drainOfLostNodeSendsTheFlag() {
    shell.run("node", "drain", "3", "--lost");

    assertThat(shell.server.received())
        .singleElement()
        .satisfies(request -> assertThat(request.body()).isEqualTo("{\"lost\":true}"));
  }

  @Test
  void rejectsLostTogetherWithCancel() {
    assertThat(shell.run("node", "drain", "3", "--lost", "--cancel").err())
        .contains("cannot be combined");
    assertThat(shell.server.requests()).isEmpty();
  }
}
