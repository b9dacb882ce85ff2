package io.ottla.state.group;

import io.ottla.state.group.GroupReply.MemberKey;
import io.ottla.state.group.GroupReply.RemovedMembers;
import io.ottla.state.group.Sessions.Savepoint;
import io.ottla.state.group.decision.Decision;
import io.ottla.state.group.decision.GroupDraft;
import io.ottla.state.group.decision.GroupOverlay;
import io.ottla.state.group.decision.Memberships;
import io.ottla.state.group.model.Group;
import io.ottla.state.group.model.GroupRecord;
import io.ottla.state.group.model.GroupSize;
import io.ottla.state.group.model.Member;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * The standalone consumers that can be removed without losing progress. Every read without a
 * consumer id leaves one behind. Such a consumer has committed nothing, and has either polled at
 * most once or let its session expire. Not thread-safe; owned by one {@link HttpGroupCoordinator}.
 */
public final class DisposableConsumers {
  private final GroupOverlay groups;
  private final Sessions sessions;

  /** A disposable consumer, which is the only member of its implicit group. */
  public record Candidate(Group group, MemberKey member, long lastSeenMs) {
    public long heapBytes() {
      return GroupSize.heapBytes(group);
    }
  }

  DisposableConsumers(GroupOverlay groups, Sessions sessions) {
    this.groups = groups;
    this.sessions = sessions;
  }

  /** Returns them in order, beginning with the longest idle one. Visits every group. */
  public List<Candidate> list(long nowMs) {
    return groups.groups().stream()
        .filter(group -> group.isImplicit() && !group.members().isEmpty())
        .flatMap(group -> asCandidate(group, nowMs).stream())
        .sorted(Comparator.comparingLong(Candidate::lastSeenMs))
        .toList();
  }

  private Optional<Candidate> asCandidate(Group group, long nowMs) {
    Member member = group.members().firstEntry().getValue();
    Optional<Session> session = sessions.find(group.name(), member.id());
    boolean isDisposable =
        session
                .filter(Session::isUnused)
                .filter(once -> once.startedAt(group.offsets()))
                .isPresent()
            || (!member.active() && group.offsets().isEmpty());
    long lastSeenMs = session.map(present -> present.lastSeenMs(nowMs)).orElse(member.sinceMs());
    return isDisposable
        ? Optional.of(new Candidate(group, new MemberKey(group.name(), member.id()), lastSeenMs))
        : Optional.empty();
  }

  /**
   * Removes the longest idle of the selected consumers, until at least this many bytes are freed.
   */
  public Decision<RemovedMembers> evict(Predicate<Candidate> selector, long bytes, long nowMs) {
    List<GroupRecord> records = new ArrayList<>();
    List<MemberKey> removed = new ArrayList<>();
    long sequence = 0;
    long freedBytes = 0;
    for (Candidate candidate : list(nowMs)) {
      if (freedBytes < bytes && selector.test(candidate)) {
        freedBytes += candidate.heapBytes();
        GroupDraft draft = groups.draft(candidate.group().name());
        Memberships.deleteGroup(draft);
        List<Savepoint> savepoints = sessions.endAll(candidate.group());
        sequence = groups.stage(draft);
        sessions.recordChanges(savepoints, sequence);
        records.addAll(draft.records());
        removed.add(candidate.member());
      }
    }
    return new Decision<>(records, sequence, new Decision.Granted<>(new RemovedMembers(removed)));
  }
}
