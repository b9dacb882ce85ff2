package io.ottla.replication.transport;

import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.journal.AckWatermark;
import java.io.IOException;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.apache.ratis.server.protocol.TermIndex;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides which votes may be given. Raft counts on every replica to have what it once acked. A
 * damaged disk breaks this rule, and a damaged replica can form a majority with one that merely
 * lags. So no candidate is elected that has less than a member that can be asked, or less than is
 * known to be committed.
 *
 * <p>Always true: a member's answer covers at least what the member has acked by then. Until a
 * member takes part, it counts with everything that it was judged to have. So a vote passes only
 * for a candidate that has everything that each member here had acked. Answers are never kept,
 * because an outdated answer would break this rule.
 *
 * <p>The guard only refuses votes, so it never harms Raft's safety. It never refuses the most
 * advanced member for having too little.
 *
 * <p>Thread-safe: the monitor guards all fields and is never held across I/O or a call to a
 * replica.
 */
public final class VoteGuard {
  private static final Logger LOG = LoggerFactory.getLogger(VoteGuard.class);
  private static final long START_LIMIT_NANOS = TimeUnit.SECONDS.toNanos(60);
  private static final long LOG_EVERY_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final Set<Integer> starting = new HashSet<>();
  private final Set<Integer> published = new HashSet<>();
  private final Map<Integer, GuardedGroup> groups = new HashMap<>();
  private final Map<String, Long> loggedAtNanos = new HashMap<>();
  private boolean ended;

  /** The knowledge about one group. Guarded by the guard's monitor. */
  private static final class GuardedGroup {
    final Map<Integer, TermIndex> ends = new HashMap<>();
    final Map<Integer, TermIndex> judged = new HashMap<>();
    final Set<Integer> present = new HashSet<>();
    final Set<Integer> unsure = new HashSet<>();
    TermIndex committed = TermIndex.INITIAL_VALUE;
    long term;

    void learn(int member, TermIndex end) {
      ends.merge(member, end, AckWatermark::later);
    }
  }

  private GuardedGroup group(int number) {
    return groups.computeIfAbsent(number, _ -> new GuardedGroup());
  }

  /** Announces that these brokers are being started. No vote counts until they are judged. */
  synchronized void expect(Collection<Integer> brokers) {
    starting.addAll(brokers);
    published.removeAll(brokers);
  }

  /** Called when a broker has started, or when its start has failed. */
  synchronized void startEnded(int broker) {
    starting.remove(broker);
    notifyAll();
  }

  /** Learns what a broker's notes and files say. */
  public synchronized void publish(
      int broker, Collection<GroupSpec> specs, Map<UUID, AckWatermark> notes) {
    for (GroupSpec spec : specs) {
      AckWatermark note = notes.getOrDefault(spec.id(), AckWatermark.NOTHING);
      GuardedGroup group = group(spec.number());
      group.learn(broker, note.end());
      note.members().forEach(group::learn);
      group.committed = AckWatermark.later(group.committed, note.committed());
      group.term = Math.max(group.term, note.term());
      group.present.remove(broker);
    }
    published.add(broker);
    notifyAll();
  }

  /**
   * Waits until all brokers that are being started have published their notes or have failed to
   * start. Goes on without them after a minute.
   */
  public void awaitPublished() throws IOException {
    awaitStart("notes", () -> published.containsAll(starting));
  }

  private synchronized void awaitStart(String what, BooleanSupplier done) throws IOException {
    long startedNanos = System.nanoTime();
    while (!done.getAsBoolean()) {
      long leftNanos = START_LIMIT_NANOS - (System.nanoTime() - startedNanos);
      if (leftNanos <= 0) {
        LOG.error("brokers take too long to start, going on without their {}: {}", what, starting);
        starting.clear();
        notifyAll();
        return;
      }
      try {
        TimeUnit.NANOSECONDS.timedWait(this, leftNanos);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new IOException("interrupted", e);
      }
    }
  }

  /**
   * Called when a replica's journal has been judged whole, with this end. The replica takes part
   * soon.
   */
  public synchronized void judged(int broker, int group, TermIndex end, boolean unsure) {
    GuardedGroup found = group(group);
    found.judged.put(broker, end);
    found.present.add(broker);
    found.learn(broker, end);
    if (unsure) {
      found.unsure.add(broker);
    } else {
      found.unsure.remove(broker);
    }
    notifyAll();
  }

  /** Called when a replica has lost something. The replica takes no part until it is rebuilt. */
  public synchronized void lost(int broker, int group) {
    GuardedGroup found = group(group);
    found.judged.remove(broker);
    found.unsure.remove(broker);
    found.present.add(broker);
    notifyAll();
  }

  /** Called when a judged replica takes part. From now on, the replica itself is asked. */
  public synchronized void hosted(int broker, int group) {
    group(group).judged.remove(broker);
  }

  /** Called when a broker is gone. */
  synchronized void left(int broker) {
    for (GuardedGroup group : groups.values()) {
      group.judged.remove(broker);
      group.present.remove(broker);
    }
    notifyAll();
  }

  /** Refuses all votes from now on. */
  synchronized void end() {
    ended = true;
  }

  /** Called when a replica has heard from a ready leader and applied what was committed. */
  public synchronized void sure(int broker, int group) {
    group(group).unsure.remove(broker);
  }

  public synchronized boolean isUnsure(int broker, int group) {
    return group(group).unsure.contains(broker);
  }

  /** Learns what a member has forced, and what it knows to be committed. */
  public synchronized void learn(
      int group, int member, TermIndex end, TermIndex committed, long term) {
    GuardedGroup found = group(group);
    found.learn(member, end);
    found.committed = AckWatermark.later(found.committed, committed);
    found.term = Math.max(found.term, term);
  }

  /** Returns the last entry that a member may have acked, as far as any broker here knows. */
  public synchronized TermIndex mayHaveAcked(int group, int member) {
    return group(group).ends.getOrDefault(member, TermIndex.INITIAL_VALUE);
  }

  /**
   * Called when this process has rebuilt a replica from a checkpoint. The checkpoint has all
   * entries of the replica that were or will be committed. So the entries that the replica had
   * beyond it no longer count. If uncommitted entries of a newer term still counted, each later
   * start would find that the replica has less than it acked.
   */
  public synchronized void rebuilt(int broker, int group, TermIndex at) {
    group(group).ends.put(broker, at);
  }

  /** The newest term of a group that any broker here knows. */
  public synchronized long newestTerm(int group) {
    return group(group).term;
  }

  /** Returns a broker's own note, completed with what is known of all members. */
  public synchronized AckWatermark complete(int group, AckWatermark own) {
    GuardedGroup found = group(group);
    return new AckWatermark(own.end(), found.committed, own.term(), own.voteSum(), found.ends);
  }

  /**
   * Admits a vote or throws. Waits while a member that is being started is not judged yet.
   *
   * @param last the candidate's last entry
   * @param forcedEnds returns the last forced entry of each member that takes part, by broker
   * @throws IOException when the vote must not be given
   */
  void admit(
      GroupSpec spec,
      int candidate,
      int voter,
      TermIndex last,
      Supplier<Map<Integer, TermIndex>> forcedEnds)
      throws IOException {
    int number = spec.number();
    awaitStart("judgement", () -> group(number).present.containsAll(startingMembers(spec)));
    // In this order: a member counts as judged until it can be asked.
    Map<Integer, TermIndex> ends = judgedEnds(number);
    ends.putAll(forcedEnds.get());
    Optional<String> refusal = refusal(spec, candidate, voter, last, ends);
    if (refusal.isPresent()) {
      throw new IOException("no vote: " + refusal.get());
    }
  }

  private synchronized Map<Integer, TermIndex> judgedEnds(int group) {
    return new HashMap<>(group(group).judged);
  }

  private Set<Integer> startingMembers(GroupSpec spec) {
    Set<Integer> members = new HashSet<>(starting);
    members.retainAll(spec.memberBrokerIds());
    return members;
  }

  private synchronized Optional<String> refusal(
      GroupSpec spec, int candidate, int voter, TermIndex last, Map<Integer, TermIndex> ends) {
    if (ended) {
      return Optional.of("the cluster ends");
    }
    GuardedGroup group = group(spec.number());
    ends.forEach(group::learn);
    Map<Integer, TermIndex> others = new HashMap<>(ends);
    others.remove(candidate);
    for (Map.Entry<Integer, TermIndex> other : others.entrySet()) {
      if (other.getValue().compareTo(last) > 0) {
        // This also happens normally, when a replica that lags stands first. The other one refuses
        // it anyway.
        return Optional.of(
            "broker "
                + candidate
                + " ends at "
                + last
                + ", "
                + other.getKey()
                + " at "
                + other.getValue());
      }
    }
    if (group.committed.compareTo(last) > 0) {
      return logged(
          spec, "broker " + candidate + " ends at " + last + ", committed is " + group.committed);
    }
    boolean unsure = group.unsure.contains(candidate) || group.unsure.contains(voter);
    if (unsure && !group.present.containsAll(spec.memberBrokerIds())) {
      return logged(
          spec,
          "nothing is noted of broker "
              + (group.unsure.contains(candidate) ? candidate : voter)
              + ", so all of "
              + spec.memberBrokerIds()
              + " must be here, but only "
              + group.present
              + " are");
    }
    return Optional.empty();
  }

  private Optional<String> logged(GroupSpec spec, String reason) {
    long now = System.nanoTime();
    String key = spec.number() + reason;
    Long before = loggedAtNanos.get(key);
    if (before == null || now - before > LOG_EVERY_NANOS) {
      loggedAtNanos.clear();
      loggedAtNanos.put(key, now);
      LOG.warn("vote refused: group={} reason={}", spec.number(), reason);
    }
    return Optional.of(reason);
  }
}
