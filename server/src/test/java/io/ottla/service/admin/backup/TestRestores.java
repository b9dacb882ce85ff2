package io.ottla.service.admin.backup;

import static org.awaitility.Awaitility.await;

import io.ottla.cluster.backup.restore.RestoreProgress;
import io.ottla.driver.Api;
import io.ottla.platform.result.ServiceResult;
import io.ottla.state.metadata.RestoreRecord;
import java.util.Optional;
import java.util.UUID;
import tools.jackson.databind.JsonNode;

/** Starts restores without HTTP, and waits for their results. */
public record TestRestores(RestoreBackup service) {
  public ServiceResult<JsonNode> cluster(
      BackupSelector selector, boolean takesOver, boolean isDrill, RestoreProgress listener) {
    var request = new RestoreBackup.ClusterRequest(takesOver, isDrill, false, false);
    return ServiceResult.of(
        () -> awaitEnd(service.restoreCluster(selector, request, false, listener)));
  }

  public ServiceResult<JsonNode> topics(
      BackupSelector selector, RestoreBackup.RestoreRequest request, RestoreProgress listener) {
    return ServiceResult.of(
        () -> awaitEnd(service.restoreTopics(selector, request, false, listener)));
  }

  private JsonNode awaitEnd(RestoreStatus started) {
    UUID id = started.record().id();
    RestoreRecord record =
        await()
            .until(
                () ->
                    ServiceResult.of(() -> service.status(id.toString()))
                        .toOptional()
                        .map(RestoreStatus::record)
                        .filter(RestoreRecord::hasEnded),
                Optional::isPresent)
            .orElseThrow();
    if (record.failure().isPresent()) {
      throw record.failure().get().toError().exception();
    }
    return Api.parse(record.report().orElseThrow());
  }
}
