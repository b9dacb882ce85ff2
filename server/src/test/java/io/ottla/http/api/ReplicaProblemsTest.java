package io.ottla.http.api;

import static io.ottla.http.api.MetricsPage.awaitProblem;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.runtime.FaultInjectingDisk;
import io.ottla.cluster.runtime.FaultInjectingDisk.Operation;
import io.ottla.replication.TestCluster;
import io.ottla.state.datagroup.DataCommand;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the problems of a follower whose disk hangs while it writes to a partition. */
@Tag("merge")
class ReplicaProblemsTest {
  private final CompletableFuture<Void> repair = new CompletableFuture<>();
  private final FaultInjectingDisk disk = new FaultInjectingDisk();

  @TempDir private Path directory;

  @Test
  void followerThatMakesNoProgressIsStalled() throws IOException {
    try (var server = openWithStallTimeout(Duration.ofSeconds(3))) {
      try {
        hangFollower(server);

        awaitProblem("replica_stalled", server.api(), "c");
      } finally {
        repair.complete(null);
      }
    }
  }

  @Test
  @Tag("soak")
  void followerThatIsFarBehindIsLagging() throws IOException {
    try (var server = openWithStallTimeout(HangTimeout.DURATION)) {
      try {
        var accumulator = hangFollower(server).accumulator();
        for (int entry = 0; entry <= 10_000; entry++) {
          accumulator.submitAndAwait(List.of(new DataCommand.Padding(1)));
        }

        awaitProblem("replica_lagging", server.api(), "c");
      } finally {
        repair.complete(null);
      }
    }
  }

  private EmbeddedDeployment openWithStallTimeout(Duration timeout) throws IOException {
    var replication = TestCluster.withTimeouts(HangTimeout.DURATION, HangTimeout.DURATION, timeout);
    return EmbeddedDeployment.open(directory, disk, EmbeddedNodes.settingsWith(replication));
  }

  private DataGroup hangFollower(EmbeddedDeployment server) {
    Api api = server.api();
    api.post("/cluster", "{\"name\":\"c\",\"num_brokers\":3}").ok(201);
    api.post("/topic", "{\"name\":\"t\",\"partitions\":1}").ok(201);
    api.post("/events?topic=t", "{\"value\":1}").ok(201);
    var cluster = server.deployment().clusters().getFirst();
    DataGroup group = cluster.dataGroup(cluster.view().topic("t").orElseThrow(), 0);
    int leader = group.replication().leadership().orElseThrow().brokerId();
    String topics = "broker-" + (leader % 3 + 1) + "/topics/t-0";
    disk.setFault((operation, path) -> {
      if (operation == Operation.WRITE && path.toString().contains(topics)) {
        repair.join();
      }
    });
    api.post("/events?topic=t", "{\"value\":2}").ok(201);
    return group;
  }
}
