package io.ottla.state.group;

import io.ottla.state.group.GroupReply.MemberKey;
import io.ottla.state.group.classic.ClassicCoordinator;
import io.ottla.state.group.classic.ClassicRequest;
import io.ottla.state.group.classic.KafkaGroupError;
import io.ottla.state.group.classic.KafkaGroupReply;
import io.ottla.state.group.classic.KafkaGroupReply.Acknowledged;
import io.ottla.state.group.classic.KafkaGroupReply.LeaveResult;
import io.ottla.state.group.decision.Decision;
import io.ottla.state.group.decision.ExistingTopics;
import io.ottla.state.group.decision.GroupDraft;
import io.ottla.state.group.decision.GroupMemoryLimit;
import io.ottla.state.group.decision.GroupOverlay;
import io.ottla.state.group.model.GroupRecord;
import io.ottla.state.group.model.GroupView;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.function.LongUnaryOperator;
import java.util.stream.Stream;

/**
 * The coordinators of all group protocols for one partition of {@code __consumer_offsets}. A group
 * uses one protocol at a time. It can switch protocols while it has no active members, and keeps
 * its committed offsets.
 *
 * <p>Not thread-safe.
 */
public final class Coordinators {
  private final GroupOverlay groups;
  private final HttpGroupCoordinator http;
  private final ClassicCoordinator classic;
  private final ConsumerCoordinator consumer;

  /**
   * Creates the coordinators.
   *
   * @param applied the group state produced by the applied records
   * @param memoryLimit limits the heap usage of groups
   * @param unstableOffsets the offsets from which HTTP consumers must not start yet
   */
  public Coordinators(
      GroupView applied, GroupMemoryLimit memoryLimit, UnstableOffsets unstableOffsets) {
    this.groups = new GroupOverlay(applied, memoryLimit);
    this.classic = new ClassicCoordinator(groups, memoryLimit);
    this.http = new HttpGroupCoordinator(applied, groups, classic::isInUse, unstableOffsets);
    this.consumer =
        new ConsumerCoordinator(groups, new ProtocolConverter(groups, classic::isInUse));
  }

  /** Returns the coordinator for HTTP consumers. */
  public HttpGroupCoordinator http() {
    return http;
  }

  /** Returns the coordinator for the Kafka classic protocol. */
  public ClassicCoordinator classic() {
    return classic;
  }

  /** Returns the coordinator for the Kafka consumer protocol (KIP-848). */
  public ConsumerCoordinator consumer() {
    return consumer;
  }

  /**
   * Commits offsets for a Kafka client, which may be a member under either Kafka protocol or not a
   * member at all.
   */
  public Decision<KafkaGroupReply<Acknowledged>> commit(
      ClassicRequest.Commit request, ExistingTopics topics, long nowMs) {
    return consumer.isInUse(request.group()) && request.generation() >= 0
        ? consumer.commit(request, nowMs)
        : classic.commit(request, topics, nowMs);
  }

  /** Removes members from a group of either Kafka protocol. */
  public Decision<KafkaGroupReply<LeaveResult>> leave(
      ClassicRequest.Leave request, ExistingTopics topics, long nowMs) {
    return consumer.isInUse(request.group())
        ? consumer.removeMembers(request, topics, nowMs)
        : classic.leave(request, topics, nowMs);
  }

  /** Validates the commit of a transaction, without committing any offsets. */
  public Decision<KafkaGroupReply<Acknowledged>> validateCommit(
      ClassicRequest.Commit request, ExistingTopics topics, long nowMs) {
    GroupDraft trial =
        groups.draft(request.group()).addAll(ClassicCoordinator.offsetRecords(request));
    if (trial.checkMemory().isPresent()) {
      return new Decision<>(
          List.of(),
          0,
          new Decision.Granted<>(KafkaGroupReply.rejected(KafkaGroupError.GROUP_FULL)));
    }
    var emptyCommit =
        new ClassicRequest.Commit(
            request.group(), request.member(), request.generation(), new TreeMap<>());
    return consumer.isInUse(request.group()) && request.generation() >= 0
        ? consumer.commit(emptyCommit, request.offsets().keySet(), nowMs)
        : classic.validateTransactionalCommit(emptyCommit, topics, nowMs);
  }

  /**
   * Returns the time of each given member's last request, under any protocol. Members without a
   * session on these coordinators are omitted.
   */
  public Decision<Map<MemberKey, Long>> lastSeenMs(Collection<MemberKey> members, long nowMs) {
    Map<MemberKey, Long> lastSeen = new HashMap<>();
    for (MemberKey member : members) {
      Stream.of(
              http.lastSeenMs(member, nowMs),
              classic.lastSeenMs(member.group(), member.memberId(), nowMs),
              consumer.lastSeenMs(member))
          .flatMapToLong(OptionalLong::stream)
          .max()
          .ifPresent(timeMs -> lastSeen.put(member, timeMs));
    }
    return new Decision<>(List.of(), 0, new Decision.Granted<>(lastSeen));
  }

  /**
   * Runs the periodic tasks of both Kafka coordinators. The HTTP coordinator is ticked separately.
   *
   * @param underPressure whether space is so short that unused committed offsets expire
   * @param ageMs returns the age of a persisted timestamp, excluding untrusted clock jumps
   */
  public Decision<Acknowledged> tick(
      ExistingTopics topics, long nowMs, boolean underPressure, LongUnaryOperator ageMs) {
    Decision<Acknowledged> classicDecision = classic.tick(topics, nowMs, underPressure, ageMs);
    Decision<Acknowledged> consumerDecision = consumer.tick(topics, nowMs, underPressure, ageMs);
    List<GroupRecord> records = new ArrayList<>(classicDecision.records());
    records.addAll(consumerDecision.records());
    long sequence = Math.max(classicDecision.sequence(), consumerDecision.sequence());
    return new Decision<>(records, sequence, consumerDecision.outcome());
  }

  /** Returns when the next tick is due, assuming that no request arrives and no topic changes. */
  public long nextTickMs(long nowMs) {
    return Math.min(
        http.nextTickMs(), Math.min(classic.nextTickMs(nowMs), consumer.nextTickMs(nowMs)));
  }

  /** Marks all decisions up to and including the given sequence as applied. */
  public void markApplied(long sequence) {
    http.markApplied(sequence);
  }

  /** Rolls back all pending decisions after their records were rejected. */
  public void rollback() {
    http.rollback();
    classic.unloadAll();
    consumer.rollback();
  }

  /** Discards all pending state. The coordinators must not be used afterwards. */
  public void shutdown() {
    http.shutdown();
    classic.unloadAll();
  }
}
