package io.ottla.service.consumer;

import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicResolver;
import io.ottla.platform.result.Done;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.security.audit.AuditedOperation;
import io.ottla.security.audit.OperationType;
import io.ottla.service.coordinator.CoordinatorRuntime;
import io.ottla.service.coordinator.GroupCoordinators;
import io.ottla.state.group.GroupReply;
import io.ottla.state.group.GroupRequest;
import java.util.Optional;

/** Deletes consumer groups, including their committed offsets and inactive members. Thread-safe. */
public final class DeleteGroup {
  private final TopicResolver resolver;
  private final GroupCoordinators coordinators;

  public DeleteGroup(TopicResolver resolver, GroupCoordinators coordinators) {
    this.resolver = resolver;
    this.coordinators = coordinators;
  }

  /**
   * Deletes a group and the consumers that are its inactive members. Returns {@code GROUP_ACTIVE}
   * if the group has active members.
   */
  public void delete(Optional<String> cluster, String name) {
    var audit = AuditedOperation.begin(OperationType.GROUP_DELETE, name).in(cluster);
    ServiceResult<ServingCluster> found = ServiceResult.of(() -> resolver.cluster(cluster));
    audit.in(found.toOptional().map(ServingCluster::name));
    audit.run(
        () -> {
          ServingCluster resolved = found.orThrow();
          delete(resolved, name);
        });
  }

  /**
   * Deletes a group. If it appears active, expires overdue sessions and retries, so that a client
   * that has waited out the session timeout need not also wait for the expiration timer.
   */
  private void delete(ServingCluster cluster, String name) {
    ServiceResult<Done> result = ServiceResult.ofVoid(() -> tryDelete(cluster, name));
    if (result instanceof ServiceResult.Rejected<Done>(ServiceError error)
        && error.code() == ErrorCode.GROUP_ACTIVE) {
      coordinators.expireSessions(cluster, name);
      tryDelete(cluster, name);
      return;
    }
    result.orThrow();
  }

  private void tryDelete(ServingCluster cluster, String name) {
    var request = new GroupRequest.Delete(name);
    CoordinatorRuntime.GrantedValue<GroupReply.RemovedMembers> decision =
        coordinators.runtimeFor(cluster, name).decide(context -> context.http().delete(request));
    decision.value().members().forEach(member -> coordinators.deleteConsumer(cluster, member));
  }
}
