package io.ottla.service.consumer;

import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicDirectory;
import io.ottla.platform.result.Done;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.coordinator.GroupCoordinators;
import io.ottla.state.group.GroupRequest;
import java.util.Optional;

/**
 * Deletes a consumer group without active members, with its commits and its members. Thread-safe.
 */
public final class DeleteGroup {
  private final TopicDirectory directory;
  private final GroupCoordinators coordinators;

  public DeleteGroup(TopicDirectory directory, GroupCoordinators coordinators) {
    this.directory = directory;
    this.coordinators = coordinators;
  }

  /** Deletes the group and the consumers that were its inactive members. */
  public ServiceResult<Done> delete(Optional<String> cluster, String name) {
    return directory.cluster(cluster).then(found -> delete(found, name));
  }

  /** Deletes a group. Whoever has waited for the end of a session need not wait for the timer. */
  private ServiceResult<Done> delete(ServingCluster cluster, String name) {
    ServiceResult<Done> answer = decide(cluster, name);
    if (answer instanceof ServiceResult.Rejected<Done>(ServiceError refusal)
        && refusal.code() == ErrorCode.GROUP_ACTIVE) {
      coordinators.endSessions(cluster, name);
      return decide(cluster, name);
    }
    return answer;
  }

  private ServiceResult<Done> decide(ServingCluster cluster, String name) {
    var delete = new GroupRequest.Delete(name);
    return coordinators
        .of(cluster, name)
        .decide(s -> s.coordinator().delete(delete))
        .then(
            granted -> {
              granted.value().members().forEach(member -> coordinators.forget(cluster, member));
              return ServiceResult.ok(Done.DONE);
            });
  }
}
