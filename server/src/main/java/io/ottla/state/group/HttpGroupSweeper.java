package io.ottla.state.group;

import io.ottla.state.group.GroupReply.MemberKey;
import io.ottla.state.group.GroupReply.RemovedMembers;
import io.ottla.state.group.Sessions.Savepoint;
import io.ottla.state.group.decision.Decision;
import io.ottla.state.group.decision.ExistingTopics;
import io.ottla.state.group.decision.GroupDraft;
import io.ottla.state.group.decision.GroupExpiration;
import io.ottla.state.group.decision.GroupOverlay;
import io.ottla.state.group.decision.Memberships;
import io.ottla.state.group.model.CommittedOffset;
import io.ottla.state.group.model.Group;
import io.ottla.state.group.model.GroupHeader;
import io.ottla.state.group.model.GroupRecord;
import io.ottla.state.group.model.Member;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongUnaryOperator;

/**
 * Makes the decisions that no request causes: it expires the sessions, members and groups of the
 * HTTP protocol, and rebalances groups after topic changes. Not thread-safe; owned by one {@link
 * HttpGroupCoordinator}.
 *
 * <p>A <em>sweep</em> examines every group. Between sweeps, a tick examines only the groups in
 * which a session has expired.
 */
final class HttpGroupSweeper {
  /** How long an inactive member or an empty group is retained. */
  static final long RETENTION_MS = 7L * 24 * 3600 * 1000;

  /**
   * How long an unused inactive member is retained. A member is unused if it has an implicit
   * single-consumer group, has committed nothing and has polled at most once, so removing it loses
   * no progress.
   */
  static final long UNUSED_RETENTION_MS = 3600 * 1000;

  private static final long SWEEP_INTERVAL_MS = 30_000;

  private final GroupOverlay groups;
  private final Sessions sessions;
  private final RebalanceTracker rebalances;

  private long lastSweepMs = Long.MIN_VALUE;
  private long lastSweepTopicsVersion = Long.MIN_VALUE;

  HttpGroupSweeper(GroupOverlay groups, Sessions sessions, RebalanceTracker rebalances) {
    this.groups = groups;
    this.sessions = sessions;
    this.rebalances = rebalances;
  }

  /** Makes the next tick a sweep. */
  void requestSweep() {
    lastSweepTopicsVersion = Long.MIN_VALUE;
  }

  /** See {@link HttpGroupCoordinator#tick}. */
  Decision<RemovedMembers> tick(
      ExistingTopics topics, long nowMs, boolean underPressure, LongUnaryOperator ageMs) {
    ExpirationPolicy expiration = new ExpirationPolicy(sessions, underPressure, ageMs);
    if (lastSweepTopicsVersion != topics.version() || nowMs - lastSweepMs > SWEEP_INTERVAL_MS) {
      lastSweepTopicsVersion = topics.version();
      lastSweepMs = nowMs;
      return sweep(topics, nowMs, expiration);
    }
    return expireAndRebalance(
        sessions.groupsWithExpiredSessions(groups, nowMs), topics, nowMs, expiration);
  }

  /** See {@link HttpGroupCoordinator#nextTickMs}. */
  long nextTickMs() {
    return Math.min(lastSweepMs + SWEEP_INTERVAL_MS, sessions.nextExpirationMs(groups));
  }

  /** Checks every HTTP group, including those that have sent no request to this coordinator. */
  private Decision<RemovedMembers> sweep(
      ExistingTopics topics, long nowMs, ExpirationPolicy expiration) {
    List<Group> httpGroups = new ArrayList<>(groups.groups());
    httpGroups.removeIf(group -> GroupChecks.checkHttpProtocol(group).isPresent());
    rebalances.retainOnly(httpGroups);
    for (Group group : httpGroups) {
      group.members().values().stream()
          .filter(Member::active)
          .forEach(member -> sessions.findOrCreate(group, member.id(), nowMs));
    }
    return expireAndRebalance(httpGroups, topics, nowMs, expiration);
  }

  private Decision<RemovedMembers> expireAndRebalance(
      List<Group> groupsToCheck, ExistingTopics topics, long nowMs, ExpirationPolicy expiration) {
    List<GroupRecord> records = new ArrayList<>();
    List<MemberKey> removed = new ArrayList<>();
    long sequence = 0;
    for (Group group : groupsToCheck) {
      GroupDraft draft = groups.draft(group.name());
      expiration.expireIfEmpty(draft, nowMs);
      GroupExpiration.expireLeftTopics(
          draft, nowMs, expiration.underPressure(), expiration.ageMs());
      List<Savepoint> savepoints = new ArrayList<>();
      boolean hasActiveMember = group.hasActiveMembers();
      for (Member member : group.members().values()) {
        if (member.active() && sessions.isExpired(group, member.id(), nowMs)) {
          draft.putMember(member.withActive(false, nowMs));
        } else if (expiration.isExpired(group, member, hasActiveMember)) {
          Memberships.removeMember(draft, member.id());
          removed.add(new MemberKey(group.name(), member.id()));
          savepoints.add(sessions.end(group.name(), member.id()));
        }
      }
      if (!draft.records().isEmpty() || !rebalances.isUpToDate(group.name(), topics)) {
        rebalances.rebalance(draft, topics, nowMs);
      }
      long groupSequence = groups.stage(draft);
      sessions.recordChanges(savepoints, groupSequence);
      sequence = Math.max(sequence, groupSequence);
      records.addAll(draft.records());
    }
    return new Decision<>(records, sequence, new Decision.Granted<>(new RemovedMembers(removed)));
  }

  /**
   * Determines when inactive members and empty groups are removed. Immutable, except for the
   * sessions that it reads.
   *
   * @param underPressure whether there are so many consumers that unused ones are removed early
   * @param ageMs returns the age of a persisted timestamp, excluding untrusted clock jumps
   */
  private record ExpirationPolicy(
      Sessions sessions, boolean underPressure, LongUnaryOperator ageMs) {
    /** If the group has an active member, an inactive one has no partitions left to lose. */
    boolean isExpired(Group group, Member member, boolean hasActiveMember) {
      long retentionMs =
          underPressure && hasActiveMember
              ? UNUSED_RETENTION_MS
              : sessions.retentionMs(group, member);
      return !member.active() && ageMs.applyAsLong(member.sinceMs()) > retentionMs;
    }

    /**
     * Records when the group was first found empty, and deletes it once the retention time has
     * passed; see {@link GroupExpiration} for a group with offsets. An empty implicit group is
     * deleted immediately, since no consumer can join it.
     */
    void expireIfEmpty(GroupDraft draft, long nowMs) {
      Group group = draft.group();
      if (group.isOrphaned()) {
        Memberships.deleteGroup(draft);
        return;
      }
      if (group.header().isEmpty() || !group.members().isEmpty()) {
        return;
      }
      GroupHeader header = group.header().get();
      long lastUsedMs = header.emptySinceMs();
      for (CommittedOffset offset : group.offsets().values()) {
        lastUsedMs = Math.max(lastUsedMs, offset.committedAtMs());
      }
      if (header.emptySinceMs() == 0) {
        draft.add(new GroupRecord.GroupSet(group.name(), header.withEmptySince(nowMs)));
      } else if ((underPressure || group.offsets().isEmpty())
          && ageMs.applyAsLong(lastUsedMs) > RETENTION_MS) {
        Memberships.deleteGroup(draft);
      }
    }
  }
}
