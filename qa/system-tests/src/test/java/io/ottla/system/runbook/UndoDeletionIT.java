package io.ottla.system.runbook;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.driver.Api;
import io.ottla.driver.BucketDirectories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Like {@link RunbookIT}, for a topic that is deleted under load while a node is down. The backup's
 * interval never elapses, and the queue has no workers, so each event is an unfinished job.
 */
@Tag("soak")
class UndoDeletionIT {
  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  private Path directory;

  @AutoClose private Machines machines;
  @AutoClose private Load load;

  @BeforeEach
  void startUnderLoadAndKillANode() throws Exception {
    BucketDirectories.initialize(bucket());
    machines = Machines.create(directory, 3);
    for (Machine machine : machines.all()) {
      machine
          .settings()
          .put("bucket", bucket().toString())
          .putObject("backup")
          .put("interval", "1h");
    }
    machines.start(3);
    load = Load.start(machines, 3);
    machines.ottla("ottla queue create jobs orders --from earliest");
    machines.get(3).kill();
    load.awaitProgress();
    machines.ottla("ottla backup now");
  }

  private Path bucket() {
    return directory.resolve("bucket");
  }

  @Test
  @Procedure("backup.md: Undo the deletion of a topic")
  void bringsEverythingBackBesideARecreatedTopic() throws Exception {
    load.awaitProgress();
    machines.ottla("ottla topic delete orders --force --yes");
    load.stop();
    machines
        .api()
        .post("/topic", Api.object().put("name", "orders").put("partitions", 3))
        .expect(201);
    awaitReturnOfTheNode();

    String report = machines.ottla("ottla restore --topic orders --as orders-old");

    assertThat(report).contains("no events or jobs are missing");
    assertThat(load.findLost("orders-old")).isEmpty();
    assertThat(countJobs("expired")).isZero();
    assertThat(countJobs("ready")).isGreaterThanOrEqualTo(load.acknowledged().size());
    load.assertResentRequestsAreStored();
    assertHealthy();
  }

  @Test
  @Procedure("backup.md: Undo the deletion of a topic")
  void countsWhatAFailingBackupLacks() throws Exception {
    Files.delete(bucket().resolve(".ottla-bucket"));
    assertThat(machines.tryOttla("ottla backup now").exitCode()).isNotZero();
    load.awaitProgress();
    machines.ottla("ottla topic delete orders --force --yes");
    load.stop();
    BucketDirectories.initialize(bucket());
    awaitReturnOfTheNode();

    String report = machines.ottla("ottla restore --topic orders");

    long expired = countJobs("expired");
    assertThat(report)
        .contains("up to %d events and %d jobs are missing".formatted(expired, expired));
    assertThat(load.findLost(Load.TOPIC)).isNotEmpty().hasSizeLessThanOrEqualTo((int) expired);
    load.assertResentRequestsAreStored();
    assertHealthy();
  }

  /** A restore can fail if leadership moves, as it does when a node has caught up. */
  private void awaitReturnOfTheNode() throws IOException {
    machines.get(3).start();
    machines.awaitHealthy();
  }

  private long countJobs(String field) throws IOException, InterruptedException {
    return machines.api().get("/queue/jobs").expect(200).required(field).asLong();
  }

  private void assertHealthy() {
    machines.awaitHealthy();
    load.resume();
    load.awaitProgress();
  }
}
