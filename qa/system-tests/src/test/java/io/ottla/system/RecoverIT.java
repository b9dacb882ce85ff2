package io.ottla.system;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.driver.Api;
import io.ottla.driver.ServerProcess;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the options of {@code ./ottla recover} by running it as a process on a server's data
 * directory.
 */
@Tag("soak")
class RecoverIT {
  private static final int EVENTS = 30;

  @TempDir private Path directory;

  @Test
  void uncleanRecoveryDefaultsToDryRunAndRestoresGroupsFromOneReplica()
      throws IOException, InterruptedException {
    var server = new TestServer(directory);
    ServerProcess process = server.start();
    try (Api api = new Api(process.url())) {
      api.post("/cluster", Api.object().put("name", "c1")).expect(201);
      api.post("/topic", Api.object().put("name", "t").put("partitions", 3)).expect(201);
      for (int i = 0; i < EVENTS; i++) {
        api.post("/events", Api.object().put("topic", "t").put("value", i)).expect(201);
      }

      TestServer.ProcessResult whileRunning = recover(server);
      assertThat(whileRunning.exitCode()).isEqualTo(1);
      assertThat(whileRunning.output()).contains("cannot recover").doesNotContain("\tat ");
    } finally {
      process.terminate(HangTimeout.DURATION);
    }

    assertThat(recover(server).output()).contains("c1");
    assertThat(recover(server, "--group", "1").exitCode()).isEqualTo(2);
    TestServer.ProcessResult healthyGroup = dryRunRecovery(server, 1);
    assertThat(healthyGroup.exitCode()).isEqualTo(1);
    assertThat(healthyGroup.output()).contains("rebuild the others without data loss");

    deleteTree(server.dataDirectory().resolve("c1/broker-2/raft"));
    deleteTree(server.dataDirectory().resolve("c1/broker-3/raft"));
    TestServer.ProcessResult dryRun = dryRunRecovery(server, 1);
    assertThat(dryRun.exitCode()).as(dryRun.output()).isZero();
    assertThat(dryRun.output()).contains("group 1 of cluster c1").contains("with --execute");
    String[] allGroups = {"--cluster", "c1"};
    TestServer.ProcessResult allGroupsDryRun = recover(server, allGroups);
    assertThat(allGroupsDryRun.exitCode()).as(allGroupsDryRun.output()).isZero();
    assertThat(allGroupsDryRun.output())
        .contains("group 3 of cluster c1")
        .contains("with --execute");
    TestServer.ProcessResult unknownBroker =
        recover(server, "--cluster", "c1", "--from-broker", "9");
    assertThat(unknownBroker.exitCode()).as(unknownBroker.output()).isEqualTo(1);
    TestServer.ProcessResult unconfirmed = recover(server, "--cluster", "c1", "--execute");
    assertThat(unconfirmed.exitCode()).as(unconfirmed.output()).isEqualTo(2);
    assertThat(unconfirmed.output()).contains("add --yes");
    TestServer.ProcessResult executed = recover(server, "--cluster", "c1", "--execute", "--yes");
    assertThat(executed.exitCode()).as(executed.output()).isZero();

    ServerProcess restarted = server.start();
    try (Api api = new Api(restarted.url())) {
      TestServer.awaitReady(restarted, api);
      int eventCount = 0;
      for (int partition = 0; partition < 3; partition++) {
        String path = "/events?topic=t&offset=0&max_events=100&partition=" + partition;
        eventCount += api.get(path).expect(200).path("events").size();
      }
      assertThat(eventCount).isEqualTo(EVENTS);
    } finally {
      restarted.terminate(HangTimeout.DURATION);
    }
  }

  private static TestServer.ProcessResult dryRunRecovery(TestServer server, int group)
      throws IOException, InterruptedException {
    return server.recover(recoveryArguments(server, group));
  }

  private static String[] recoveryArguments(TestServer server, int group) {
    List<String> arguments =
        new ArrayList<>(List.of("--data-dir", server.dataDirectory().toString()));
    arguments.addAll(
        List.of("--cluster", "c1", "--group", Integer.toString(group), "--from-broker", "1"));
    return arguments.toArray(String[]::new);
  }

  private static void deleteTree(Path path) throws IOException {
    assertThat(path).isDirectory();
    new SystemDisk().deleteTree(path);
  }

  private static TestServer.ProcessResult recover(TestServer server, String... extraArguments)
      throws IOException, InterruptedException {
    List<String> arguments =
        new ArrayList<>(List.of("--data-dir", server.dataDirectory().toString()));
    arguments.addAll(List.of(extraArguments));
    return server.recover(arguments.toArray(String[]::new));
  }
}
