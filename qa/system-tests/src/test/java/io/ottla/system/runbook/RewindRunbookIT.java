package io.ottla.system.runbook;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.driver.Api;
import io.ottla.driver.BucketDirectories;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Follows the procedure of a rewind, by the rules of {@link RunbookIT}. */
@Tag("soak")
class RewindRunbookIT {
  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  private Path directory;

  @AutoClose private Machines machines;
  @AutoClose private Load load;

  @Test
  @Procedure("backup.md: Rewind a cluster")
  void rewindsARunningCluster() throws Exception {
    Path bucket = directory.resolve("bucket");
    BucketDirectories.initialize(bucket);
    machines = Machines.create(directory, 3);
    machines.all().forEach(machine -> machine.settings().put("bucket", bucket.toString()));
    machines.start(3);
    load = Load.start(machines, 3);
    Set<Load.Event> backedUp = load.acknowledged().keySet();
    String time =
        machines
            .api()
            .post("/cluster/main/backup", Api.object())
            .expect(200)
            .required("time")
            .asString();
    String rewind = "ottla restore main --rewind --at " + time;
    String preview = machines.ottla(rewind + " --dry-run");
    load.assertNothingLost();
    load.resume();
    machines.get(3).kill();
    load.awaitProgress();
    machines.get(3).start();
    machines.get(3).awaitLive();

    String report = machines.ottla(rewind + " --yes");

    machines.awaitHealthy();
    load.awaitProgress();
    assertThat(List.of(preview, report))
        .allSatisfy(output -> assertThat(output).contains("as of " + time, "lost events: unknown"));
    assertThat(load.findLost(Load.TOPIC))
        .isNotEmpty()
        .allSatisfy((event, ackTime) -> {
          assertThat(backedUp).doesNotContain(event);
          assertThat(ackTime).isAfterOrEqualTo(Instant.parse(time));
        });
    assertThat(load.rejections())
        .as("the topic never seems absent")
        .noneMatch(reply -> reply.status() == 404);
    load.assertResentRequestsAreStored();
    machines.ottla("ottla backup now");
    machines.ottla("ottla backup status");
  }
}
