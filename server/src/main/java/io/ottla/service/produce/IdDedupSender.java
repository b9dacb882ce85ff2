package io.ottla.service.produce;

import com.google.common.collect.Iterables;
import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.FeatureLevel;
import io.ottla.cluster.api.LeaderQuery;
import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.api.TopicResolver.TopicRef;
import io.ottla.cluster.serving.append.Event;
import io.ottla.cluster.serving.append.PartitionAppend;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.service.produce.ProduceEvents.ProduceResult;
import io.ottla.service.produce.ProduceEvents.ProduceResult.EventResult;
import io.ottla.service.produce.ProduceEvents.ProduceResult.EventResult.Committed;
import io.ottla.service.produce.ProduceEvents.ProduceResult.EventResult.Failed;
import io.ottla.state.datagroup.CommandResult;
import io.ottla.state.datagroup.CommandResult.IdsChecked;
import io.ottla.state.datagroup.DataCommand;
import io.ottla.state.metadata.Topic;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.producer.IdDedupToken;
import io.ottla.state.producer.IdDedupToken.Fingerprint;
import io.ottla.state.producer.IdHash;
import io.ottla.state.producer.IdWindow;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Sends events, deduplicating those that have ids. If an append contains any id that the partition
 * already has, nothing is appended and the result lists the duplicates. The remaining events are
 * then resent. The new events of a partition are therefore appended atomically and in order.
 *
 * <p>Adding partitions changes the partition that a key or id selects. For one deduplication
 * window, each id is therefore first looked up where the earlier partition counts would have put
 * it. Those partitions are fenced before the lookup, so that a delayed attempt cannot append the id
 * there afterwards.
 *
 * <p>Single-use, and confined to the request thread.
 */
final class IdDedupSender {
  private final TopicRef topicRef;
  private final ProduceMetrics metrics;
  private final long nowMs;
  private final boolean replacesCancelledJobs;
  private final boolean hasIdLogs;
  private final AppendErrors errors;
  private final EventChecksum checksum = new EventChecksum();
  private final MessageDigest sha256 = IdHash.newDigest();

  /** All events in input order. */
  private final List<PendingEvent> events = new ArrayList<>();

  private final SortedMap<Integer, PartitionEvents> partitions = new TreeMap<>();

  /** The partition counts that the topic has had within the deduplication window. */
  private final List<Integer> recentPartitionCounts;

  /** The events to look up in partitions other than their own, by partition number. */
  private final SortedMap<Integer, List<PendingEvent>> lookups = new TreeMap<>();

  private final long maxDedupWindowMs;
  private long minDedupWindowMs = Long.MAX_VALUE;

  /** An event to send, and its result once known. */
  private static final class PendingEvent {
    final Event event;
    final Fingerprint fingerprint;
    final PartitionEvents partition;

    /**
     * An earlier event in this request with the same id, which is sent instead; null if there is
     * none.
     */
    @Nullable PendingEvent original;

    @Nullable Committed result;

    PendingEvent(Event event, Fingerprint fingerprint, PartitionEvents partition) {
      this.event = event;
      this.fingerprint = fingerprint;
      this.partition = partition;
    }
  }

  /** The events of one partition. */
  private static final class PartitionEvents {
    final int number;
    final Map<String, PendingEvent> byId = new HashMap<>();
    final List<PendingEvent> unsent = new ArrayList<>();
    @Nullable Failed failure;

    /** The event whose id has caused the failure, if one has. */
    @Nullable PendingEvent rejected;

    PartitionEvents(int number) {
      this.number = number;
    }

    boolean needsSend() {
      return failure == null && !unsent.isEmpty();
    }
  }

  /**
   * Creates a sender with no events.
   *
   * @param nowMs the timestamp for events that have none
   * @param replacesCancelledJobs see {@link ProduceEvents.ProduceRequest}
   */
  IdDedupSender(
      TopicRef topicRef, ProduceMetrics metrics, long nowMs, boolean replacesCancelledJobs) {
    this.replacesCancelledJobs = replacesCancelledJobs;
    this.topicRef = topicRef;
    this.metrics = metrics;
    this.nowMs = nowMs;
    this.errors = new AppendErrors(topicRef.cluster(), topicRef.topic());
    long clusterTimeMs = topicRef.cluster().clock().millis();
    hasIdLogs = topicRef.cluster().featureLevel() >= FeatureLevel.V2_0;
    maxDedupWindowMs = topicRef.cluster().idWindowMs(topicRef.topic());
    recentPartitionCounts =
        hasIdLogs
            ? topicRef.topic().possibleCountsAfter(clusterTimeMs - maxDedupWindowMs)
            : topicRef.topic().partitionCountsAfter(clusterTimeMs - IdWindow.MAX_AGE_MS);
  }

  /** Adds the next event. */
  void add(Event event, int partitionNumber) {
    PartitionEvents partition = partitions.computeIfAbsent(partitionNumber, PartitionEvents::new);
    PendingEvent pending = new PendingEvent(event, fingerprint(event), partition);
    events.add(pending);
    if (event.id() != null) {
      pending.original = partition.byId.putIfAbsent(event.id(), pending);
    }
    if (pending.original == null) {
      partition.unsent.add(pending);
      planLookups(pending);
    } else {
      failIfIdReused(pending, pending.original.fingerprint.checksum());
    }
  }

  /**
   * Notes the other partitions that may hold the event's id. This includes events with an explicit
   * partition if it matches their key or id, because some clients partition events themselves. For
   * those, only retries are recognized: two concurrent requests that name different partitions can
   * each append the id.
   */
  private void planLookups(PendingEvent pending) {
    String id = pending.event.id();
    if (id == null || recentPartitionCounts.size() == 1) {
      return;
    }
    ByteBuffer key = pending.event.key();
    ByteBuffer partitionKey = key == null ? StandardCharsets.UTF_8.encode(id) : key;
    Set<Integer> candidates = new HashSet<>();
    for (int count : recentPartitionCounts) {
      candidates.add(Partitioner.partitionForKey(partitionKey, count));
    }
    if (candidates.remove(pending.partition.number)) {
      candidates.forEach(
          number -> lookups.computeIfAbsent(number, _ -> new ArrayList<>()).add(pending));
    }
  }

  /** Resolves the events whose ids a partition has. If it is unavailable, none of them is sent. */
  private void lookUp(int partition, List<PendingEvent> candidates, long deadlineNanos) {
    try {
      if (System.nanoTime() - deadlineNanos >= 0) {
        throw lookupFailed(partition);
      }
      IdsChecked found = LeaderRetry.call(topicRef.cluster(), () -> findIds(partition, candidates));
      minDedupWindowMs = Math.min(minDedupWindowMs, found.windowMs());
      found
          .duplicates()
          .forEach((i, stored) -> resolveDuplicate(candidates.get(i), partition, stored));
    } catch (ServiceException e) {
      for (PendingEvent pending : candidates) {
        pending.partition.failure = new Failed(pending.partition.number, e.error().notAppended());
      }
    }
  }

  private IdsChecked findIds(int partition, List<PendingEvent> candidates) {
    Topic topic = topicRef.topic();
    var query =
        new LeaderQuery.FindEventIds(
            new PartitionId(topic.id(), partition),
            candidates.stream().map(pending -> pending.fingerprint).toList(),
            topic.partitions(),
            topicRef.cluster().clock().millis());
    DataGroup group = topicRef.cluster().dataGroup(topic, partition);
    Optional<IdsChecked> found = group.queryLeader(query);
    if (found.isEmpty()) {
      group.execute(
          List.of(new DataCommand.FencePartitionCount(topic.id(), partition, topic.partitions())));
      found = group.queryLeader(query);
    }
    return found.orElseThrow(() -> lookupFailed(partition));
  }

  private static ServiceException lookupFailed(int partition) {
    return ServiceError.of(
            ErrorCode.NO_LEADER,
            "partition "
                + partition
                + " is unavailable, and may have these ids from before partitions were added")
        .retrySoon()
        .exception();
  }

  private void resolveDuplicate(PendingEvent pending, int partition, IdWindow.IdEntry original) {
    boolean staysCancelled =
        original.jobLoss() == IdWindow.JobLoss.CANCELLED && !replacesCancelledJobs;
    if (original.jobLoss() != IdWindow.JobLoss.NONE && !staysCancelled) {
      String id = Objects.requireNonNull(pending.event.id());
      boolean isRetry = pending.fingerprint.isRetryOf(original);
      pending.partition.failure =
          new Failed(pending.partition.number, errors.jobLost(id, original.jobLoss(), isRetry));
      pending.partition.rejected = pending;
      return;
    }
    failIfIdReused(pending, original.checksum());
    if (pending.fingerprint.checksum() == original.checksum()) {
      long timestampMs = Fingerprint.unmarked(original.timestampMs());
      pending.result = new Committed(partition, original.offset(), timestampMs, true);
    }
  }

  private Fingerprint fingerprint(Event event) {
    if (event.id() == null) {
      return new Fingerprint(Fingerprint.NO_ID, 0, timestampOf(event));
    }
    byte[] id = event.id().getBytes(StandardCharsets.UTF_8);
    IdHash hash = IdHash.of(id, sha256);
    return new Fingerprint(
        hash.high(),
        checksum.checksumWithId(id, event),
        markedTimestampOf(event),
        hasIdLogs ? hash.extension() : IdHash.NO_EXTENSION);
  }

  private long timestampOf(Event event) {
    return event.timestampMs() == Event.NO_TIMESTAMP ? nowMs : event.timestampMs();
  }

  /** Marks the timestamp if it would not identify a retry, because the server assigns it. */
  private long markedTimestampOf(Event event) {
    long timestampMs = timestampOf(event);
    if (!hasIdLogs) {
      return timestampMs;
    }
    if (!replacesCancelledJobs) {
      return Fingerprint.marked(timestampMs, /* mark= */ 0);
    }
    boolean isOverwritten =
        event.timestampMs() != Event.NO_TIMESTAMP && topicRef.topic().config().usesLogAppendTime();
    return isOverwritten ? Fingerprint.marked(timestampMs, /* mark= */ timestampMs) : timestampMs;
  }

  private void failIfIdReused(PendingEvent pending, long originalChecksum) {
    PartitionEvents partition = pending.partition;
    if (pending.fingerprint.checksum() != originalChecksum && partition.failure == null) {
      String id = Objects.requireNonNull(pending.event.id());
      partition.failure = new Failed(partition.number, errors.idReused(id, partition.number));
      partition.rejected = pending;
    }
  }

  /**
   * Returns the position of the first event that has failed its partition because of its id, or -1.
   * An earlier one may be rejected too if it is sent again.
   */
  int firstRejected() {
    return Iterables.indexOf(events, pending -> pending.partition.rejected == pending);
  }

  /**
   * Sends the events and blocks for their results. Failures are reported per event, even if all
   * events fail.
   */
  ProduceResult send(long deadlineNanos) {
    lookups.forEach((partition, candidates) -> lookUp(partition, candidates, deadlineNanos));
    for (PartitionEvents partition : partitions.values()) {
      partition.unsent.removeIf(pending -> pending.result != null);
    }

    // This terminates because each iteration resolves at least one event per partition.
    for (List<PartitionEvents> toSend = partitionsToSend();
        !toSend.isEmpty();
        toSend = partitionsToSend()) {
      List<PartitionAppend> appends =
          toSend.stream().map(partition -> toAppend(partition, deadlineNanos)).toList();
      handleOutcomes(
          toSend,
          new AppendSender(topicRef.cluster(), topicRef.topic(), appends, deadlineNanos, metrics)
              .send());
    }
    return new ProduceResult(
        topicRef.cluster().name(),
        topicRef.topic().name(),
        events.stream().map(IdDedupSender::resultOf).toList(),
        minDedupWindowMs == Long.MAX_VALUE
            ? OptionalLong.empty()
            : OptionalLong.of(Math.min(minDedupWindowMs, maxDedupWindowMs)));
  }

  private List<PartitionEvents> partitionsToSend() {
    return partitions.values().stream().filter(PartitionEvents::needsSend).toList();
  }

  private PartitionAppend toAppend(PartitionEvents partition, long deadlineNanos) {
    List<Fingerprint> fingerprints =
        partition.unsent.stream().map(pending -> pending.fingerprint).toList();
    return new PartitionAppend(
        topicRef.topic().id(),
        partition.number,
        EventRules.compression(topicRef.topic()),
        partition.unsent.stream().map(pending -> pending.event).toList(),
        nowMs,
        new PartitionAppend.Condition.Deduplicated(
            new IdDedupToken(
                fingerprints,
                topicRef.topic().partitions(),
                hasIdLogs ? IdDedupToken.UNCHECKED : IdDedupToken.ON_HEAP)),
        deadlineNanos);
  }

  private void handleOutcomes(List<PartitionEvents> sent, List<@Nullable CommandResult> outcomes) {
    for (int k = 0; k < sent.size(); k++) {
      PartitionEvents partition = sent.get(k);
      switch (outcomes.get(k)) {
        case null -> {} // not sent; gets the error of the rejected append below
        case IdsChecked dedupResult -> handleDedupResult(partition, dedupResult);
        case CommandResult failed -> {
          ServiceError error = errors.toError(failed, partition.number);
          for (PartitionEvents affected : outcomes.contains(null) ? sent : List.of(partition)) {
            affected.failure = new Failed(affected.number, error);
          }
        }
      }
    }
  }

  private void handleDedupResult(PartitionEvents partition, IdsChecked dedupResult) {
    minDedupWindowMs = Math.min(minDedupWindowMs, dedupResult.windowMs());
    CommandResult.Appended batch = dedupResult.appended();
    for (int i = 0; i < partition.unsent.size(); i++) {
      PendingEvent pending = partition.unsent.get(i);
      if (batch != null) {
        long timestampMs = batch.effectiveTimestamp(timestampOf(pending.event));
        pending.result = new Committed(partition.number, batch.baseOffset() + i, timestampMs);
      } else if (dedupResult.duplicates().containsKey(i)) {
        resolveDuplicate(pending, partition.number, dedupResult.duplicates().get(i));
      }
    }
    partition.unsent.removeIf(pending -> pending.result != null);
  }

  private static EventResult resultOf(PendingEvent pending) {
    PendingEvent sent = pending.original == null ? pending : pending.original;
    Committed stored = sent.result;
    if (stored == null || sent.fingerprint.checksum() != pending.fingerprint.checksum()) {
      return Objects.requireNonNull(pending.partition.failure);
    }
    return pending.original == null
        ? stored
        : new Committed(stored.partition(), stored.offset(), stored.timestampMs(), true);
  }
}
