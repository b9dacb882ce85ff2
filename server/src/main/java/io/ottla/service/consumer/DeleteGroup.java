package io.ottla.service.consumer;

import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicResolver;
import io.ottla.platform.result.Consent;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import io.ottla.security.audit.AuditedOperation;
import io.ottla.security.audit.OperationType;
import io.ottla.service.consumer.offset.OffsetPlans;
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
   * Deletes a group and the consumers that are its inactive members.
   *
   * @throws ServiceException {@code GROUP_ACTIVE} if the group has active members
   */
  public void delete(Optional<String> cluster, String name, Consent consent) {
    var audit = AuditedOperation.begin(OperationType.GROUP_DELETE, name).in(cluster);
    audit.run(() -> {
      ServingCluster resolved = resolver.cluster(cluster);
      audit.in(resolved.name());
      try {
        delete(resolved, name, consent);
      } catch (ServiceException e) {
        if (e.code() != ErrorCode.GROUP_ACTIVE) {
          throw e;
        }
        // A client that has waited out the session timeout need not also wait for the timer.
        coordinators.expireSessions(resolved, name);
        delete(resolved, name, consent);
      }
    });
  }

  private void delete(ServingCluster cluster, String name, Consent consent) {
    OffsetPlans.ofDeletion(cluster, name, Optional.empty()).require(consent);
    var request = new GroupRequest.Delete(name);
    CoordinatorRuntime runtime = coordinators.runtimeFor(cluster, name);
    GroupReply.RemovedMembers removed =
        runtime.decide(context -> context.http().delete(request)).value();
    removed.members().forEach(member -> coordinators.deleteConsumer(cluster, member));
  }
}
