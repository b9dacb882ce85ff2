package io.ottla.service.admin.backup;

import static org.awaitility.Awaitility.await;

import io.ottla.cluster.restore.RestoreProgress;
import io.ottla.platform.result.ServiceResult;
import io.ottla.state.metadata.RestoreRecord;
import io.ottla.testkit.Api;
import java.util.Optional;
import java.util.UUID;
import tools.jackson.databind.JsonNode;

/** Starts restores without HTTP, and waits for their results. */
public record TestRestores(RestoreBackup service) {
  public ServiceResult<JsonNode> cluster(
      BackupSelector selector, boolean takesOver, boolean isDrill, RestoreProgress listener) {
    var request = new RestoreBackup.ClusterRequest(takesOver, isDrill, false, false);
    return awaitEnd(
        ServiceResult.of(() -> service.restoreCluster(selector, request, false, listener)));
  }

  public ServiceResult<JsonNode> topics(
      BackupSelector selector, RestoreBackup.RestoreRequest request, RestoreProgress listener) {
    return awaitEnd(
        ServiceResult.of(() -> service.restoreTopics(selector, request, false, listener)));
  }

  private ServiceResult<JsonNode> awaitEnd(ServiceResult<RestoreStatus> started) {
    return started.then(status -> awaitEnd(status.record().id()));
  }

  private ServiceResult<JsonNode> awaitEnd(UUID id) {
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
    return record.failure().isPresent()
        ? ServiceResult.rejected(record.failure().get().toError())
        : ServiceResult.ok(Api.parse(record.report().orElseThrow()));
  }
}
