package io.ottla.torture.matrix;

import io.ottla.driver.Api;
import io.ottla.torture.nodes.Machine;
import io.ottla.torture.nodes.NodeUnderTest;
import java.io.IOException;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * A staging server with the same bucket takes over the backup, deletes the offloaded topic, and
 * keeps running. The way out is to take the backup back, which fences that server.
 */
final class SecondServerIncident implements Incident {
  private final Context context;
  private final Backups backups;
  private @Nullable NodeUnderTest staging;

  SecondServerIncident(Context context) {
    this.context = context;
    this.backups = context.backups();
  }

  @Override
  public void inject() throws IOException, InterruptedException {
    staging =
        new NodeUnderTest(
            1,
            Machine.onLoopback(1),
            context.directory().resolve("staging"),
            S3Bucket.CREDENTIAL_OPTIONS);
    staging.addArguments("--bucket", context.bucket().url(), "--kafka-port", "off");
    staging.launch();
    try (Api api = stagingApi()) {
      Await.until("the second server is ready", () -> api.get("/health/ready").expect(200));
      Backups.requireProblem(api.restore(Api.object()), "backup_running");
      api.restore(Api.object().put("take_over", true)).expect(201);
      api.delete("/topic/" + Workload.HISTORY_TOPIC).expect(204);
      api.post(Backups.BACKUP_NOW, Api.object()).expect(200);
    }
  }

  private Api stagingApi() {
    return new Api(Objects.requireNonNull(staging).url());
  }

  @Override
  public void awaitTrueStatus() throws IOException, InterruptedException {
    backups.awaitStatus(
        "is fenced",
        status ->
            status.hasState("fenced")
                && status.error().contains("--take-over")
                && status.alerts().equals(Set.of(BackupStatus.FENCED))
                && status.durability().contains("its backup is fenced"));
    backups.requireBackupFails("backup_fenced");
  }

  @Override
  public void recover() throws IOException, InterruptedException {
    requireOtherHoldersCannotBeRetired();
    context.ledger().verify(context.deployment(), Workload.HISTORY_TOPIC);
    backups.takeOver();
    requireStagingIsFenced();
  }

  private void requireOtherHoldersCannotBeRetired() throws IOException, InterruptedException {
    String path = "/backup/" + Deployment.CLUSTER + "/leases";
    try (Api api = stagingApi()) {
      JsonNode leases = api.get(path).expect(200).required("leases");
      JsonNode production =
          leases
              .valueStream()
              .filter(lease -> !lease.required("local").asBoolean())
              .findAny()
              .orElseThrow(() -> new IOException("the deployment has no lease: " + leases));
      Backups.requireProblem(
          api.delete(path + "/" + production.required("holder").asString()), "backup_in_use");
    }
  }

  private void requireStagingIsFenced() throws IOException, InterruptedException {
    try (Api api = stagingApi()) {
      Backups.requireProblem(api.post(Backups.BACKUP_NOW, Api.object()), "backup_fenced");
    }
  }

  @Override
  public void injectAndRestore(Backups.RestorePoint last) throws IOException, InterruptedException {
    inject();
    backups.requireRestoreFails(Api.object().put("at", last.time()), "backup_running");
    backups.restoreCluster(Api.object().put("at", last.time()).put("take_over", true));
    requireStagingIsFenced();
  }

  @Override
  public void close() {
    try {
      if (staging != null) {
        staging.kill();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // a shutdown hook kills the server
    }
  }
}
