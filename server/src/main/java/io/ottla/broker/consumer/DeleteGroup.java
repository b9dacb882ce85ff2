package io.ottla.broker.consumer;

import io.ottla.broker.answer.Answer;
import io.ottla.broker.answer.Done;
import io.ottla.broker.answer.Refusal;
import io.ottla.broker.answer.RefusalCode;
import io.ottla.broker.coordinate.GroupCoordinators;
import io.ottla.broker.serve.ServingCluster;
import io.ottla.broker.serve.TopicDirectory;
import io.ottla.groups.GroupRequest;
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
  public Answer<Done> delete(Optional<String> cluster, String name) {
    return directory.cluster(cluster).then(found -> delete(found, name));
  }

  /** Deletes a group. Whoever has waited for the end of a session need not wait for the timer. */
  private Answer<Done> delete(ServingCluster cluster, String name) {
    Answer<Done> answer = decide(cluster, name);
    if (answer instanceof Answer.Refused<Done>(Refusal refusal)
        && refusal.code() == RefusalCode.GROUP_ACTIVE) {
      coordinators.endSessions(cluster, name);
      return decide(cluster, name);
    }
    return answer;
  }

  private Answer<Done> decide(ServingCluster cluster, String name) {
    var delete = new GroupRequest.Delete(name);
    return coordinators
        .of(cluster, name)
        .decide(s -> s.coordinator().delete(delete))
        .then(
            granted -> {
              granted.value().members().forEach(member -> coordinators.forget(cluster, member));
              return Answer.ok(Done.DONE);
            });
  }
}
