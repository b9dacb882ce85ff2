package io.ottla.client.consumer;

import io.ottla.client.OttlaException;
import io.ottla.client.TopicPartition;
import io.ottla.client.consumer.ConsumerCalls.Progress;
import io.ottla.client.wire.Request;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Reads topics as a member of a group. Each poll names the cursor of the last answer, so that the
 * server repeats an answer that was lost. Without a cursor, the server's positions are first set
 * back to before the lost answers.
 */
final class GroupMember implements RecordSource {
  private final ConsumerCalls calls;
  private final Collection<String> topics;
  private final Rebalances rebalances;
  private final ConsumerCounts counts;
  private final Positions positions = new Positions();

  /** The offset after the last record given since the last seek, by partition. */
  private final Map<TopicPartition, Long> given = new HashMap<>();

  private Set<TopicPartition> paused = Set.of();
  private @Nullable Long consumerId;
  private @Nullable String cursor;

  /** The partitions that the member owned at the last answer taken, some of them not for long. */
  private Set<TopicPartition> owned = Set.of();

  /** True while the listener hears of an answer without some of {@link #owned}. */
  private boolean hasReleased;

  /** True if the server has positions that were sought, and no answer has come since. */
  private boolean hasMoved;

  /** True once {@link #positions} has the positions that the server knew before the first poll. */
  private boolean hasLooked;

  /** True if the server may have moved past records that did not arrive here. */
  private boolean answerLost;

  /** The number of polls that may still arrive: this client, a proxy or a node gave them up. */
  private int givenUp;

  /**
   * Counts seeks and pauses. An answer that was requested before the latest of them is not used.
   */
  private int changes;

  /**
   * Creates a member. The server creates its consumer only when it is needed.
   *
   * @param topics the topics to read
   * @param consumerId the number of the consumer to continue as; null for a new one
   * @param rebalances takes the assignments
   */
  GroupMember(
      ConsumerCalls calls,
      Collection<String> topics,
      @Nullable Long consumerId,
      Rebalances rebalances,
      ConsumerCounts counts) {
    this.calls = calls;
    this.topics = topics;
    this.consumerId = consumerId;
    this.rebalances = rebalances;
    this.counts = counts;
  }

  /** Returns the member's number. Has the server create the consumer if there is none yet. */
  long consumerId() {
    if (consumerId == null) {
      if (topics.isEmpty()) {
        throw new IllegalStateException("subscribe first");
      }
      consumerId = calls.create(topics);
      hasLooked = true; // a new consumer has no earlier positions
    }
    return consumerId;
  }

  boolean exists() {
    return consumerId != null;
  }

  @Override
  public List<ConsumerRecord> poll(Duration wait) {
    long id = consumerId();
    if (cursor == null) {
      findStart(id);
    }
    int changesBefore = changes;
    answerLost = true;
    PollAnswer answer = ask(id, wait);
    if (answer.cursor() == null) {
      throw OttlaException.noAnswer("bad_answer", "The answer has no cursor.", null);
    }
    // The listener commits and seeks by the answers taken before. If the listener fails, the server
    // gives this answer again.
    hasReleased = !owned(answer).containsAll(owned);
    try {
      if (rebalances.take(answer)) {
        counts.rebalances.increment();
      }
    } finally {
      hasReleased = false;
    }
    if (changes != changesBefore) {
      return List.of();
    }
    take(answer);
    return answer.records();
  }

  private void findStart(long id) {
    if (!answerLost) {
      if (!hasLooked) {
        positions.found(calls.progress(id));
        hasLooked = true;
      }
      return;
    }
    Map<TopicPartition, Long> back = positions.beforeWhatWasLost(calls.progress(id));
    if (!back.isEmpty()) {
      try {
        calls.seek(id, back);
      } catch (OttlaException e) {
        throw e.code().equals("not_assigned") ? passing(e) : e; // a partition has just moved
      }
    }
  }

  private PollAnswer ask(long id, Duration wait) {
    try {
      return calls.poll(id, cursor, wait, paused);
    } catch (OttlaException e) {
      if (e.code().equals("poll_superseded") && givenUp > 0) {
        givenUp--; // by a late request of our own, not by another program of this number
        throw passing(e);
      }
      if (e.status() == 0 || e.status() >= 500) {
        givenUp++;
      }
      throw e;
    }
  }

  private static OttlaException passing(OttlaException e) {
    return OttlaException.noAnswer(e.code(), e.getMessage(), e);
  }

  private void take(PollAnswer answer) {
    cursor = answer.cursor();
    answerLost = false;
    Map<TopicPartition, Long> next = new HashMap<>();
    for (ConsumerRecord record : answer.records()) {
      next.put(record.topicPartition(), record.offset() + 1);
    }
    owned = owned(answer);
    hasMoved = false;
    positions.keep(owned);
    positions.moveTo(next);
    given.keySet().retainAll(owned);
    given.putAll(next);
  }

  private static Set<TopicPartition> owned(PollAnswer answer) {
    Set<TopicPartition> owned = new HashSet<>(answer.assignment());
    owned.addAll(answer.revoking());
    return owned;
  }

  @Override
  public Set<TopicPartition> assignment() {
    return rebalances.assignment();
  }

  @Override
  public void pause(Set<TopicPartition> partitions) {
    paused = partitions;
    changes++;
  }

  @Override
  public void seek(Map<TopicPartition, Long> offsets, Map<TopicPartition, Long> unseen) {
    long id = consumerId();
    Map<TopicPartition, Progress> now = calls.progress(id);
    Map<TopicPartition, Long> all = answerLost ? positions.beforeWhatWasLost(now) : new HashMap<>();
    all.putAll(unseen);
    all.keySet().retainAll(now.keySet());
    all.putAll(offsets);
    calls.seek(id, all);
    if (!hasLooked) {
      positions.found(now);
      hasLooked = true;
    }
    positions.moveTo(all);
    moved();
  }

  @Override
  public void seekTo(String place) {
    calls.seek(consumerId(), place);
    positions.clear();
    hasLooked = false;
    moved();
  }

  /** Trusts the server's positions from now on, and forgets the cursor. */
  private void moved() {
    cursor = null;
    answerLost = false;
    given.clear();
    hasMoved = true;
    changes++;
  }

  @Override
  public Map<TopicPartition, Progress> progress() {
    return calls.progress(consumerId());
  }

  @Override
  public List<Request> commit(Map<TopicPartition, Long> unseen) {
    if (hasReleased) {
      return commitWhatIsOwned(unseen);
    }
    if (cursor == null) {
      return hasMoved ? commitExactly(sought()) : List.of();
    }
    if (unseen.isEmpty()) {
      return List.of(
          Request.post("offset").json(Map.of("consumer_id", consumerId, "cursor", cursor)));
    }
    return commitExactly(seen(unseen));
  }

  /** Returns the positions that were sought, as no record has come since. */
  private Map<TopicPartition, Long> sought() {
    Map<TopicPartition, Progress> now = calls.progress(consumerId());
    if (answerLost) {
      return positions.beforeWhatWasLost(now);
    }
    Map<TopicPartition, Long> sought = new HashMap<>();
    now.forEach(
        (partition, at) -> {
          if (at.position() != null) {
            sought.put(partition, at.position());
          }
        });
    return sought;
  }

  /** Returns the offset after the last record that the program has received, by partition. */
  private Map<TopicPartition, Long> seen(Map<TopicPartition, Long> unseen) {
    Map<TopicPartition, Long> seen = new HashMap<>(given);
    unseen.forEach((partition, offset) -> seen.replace(partition, offset));
    return seen;
  }

  @Override
  public List<Request> commitExactly(Map<TopicPartition, Long> offsets) {
    if (offsets.isEmpty()) {
      return List.of();
    }
    return List.of(
        Request.post("offset")
            .json(Map.of("consumer_id", consumerId(), "offsets", ConsumerCalls.listed(offsets))));
  }

  @Override
  public List<Request> commitWhatIsOwned(Map<TopicPartition, Long> unseen) {
    Map<TopicPartition, Progress> owned = progress();
    Map<TopicPartition, Long> offsets = seen(unseen);
    offsets
        .entrySet()
        .removeIf(
            one -> {
              Progress now = owned.get(one.getKey());
              return now == null || (now.committed() != null && now.committed() >= one.getValue());
            });
    return commitExactly(offsets);
  }

  @Override
  public void release() {
    rebalances.end();
  }

  @Override
  public void leave() {
    if (consumerId != null) {
      calls.leave(consumerId);
      consumerId = null;
    }
  }
}
