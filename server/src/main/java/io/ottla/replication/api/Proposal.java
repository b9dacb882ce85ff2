package io.ottla.replication.api;

import io.ottla.replication.api.ReplicationGroup.RoundOutcome;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;
import org.jspecify.annotations.Nullable;

/**
 * One submitted entry on its way through the leader. Ratis carries it as the request's message, so
 * that the round gets its place when the entry enters the journal. Thread-safe.
 *
 * <p>Always true:
 *
 * <ul>
 *   <li>If a round fails without a place, its entry was not and will not be appended. The place is
 *       given under the journal's lock, together with the entry's index. A round that was given up
 *       gets no place.
 *   <li>If a round fails with a place, its outcome is open. It depends on the entry that is
 *       committed at this place. Any replica that still applies can report that entry (see {@code
 *       PendingProposals}).
 * </ul>
 */
public final class Proposal implements Message {
  /**
   * The time that a group may need to elect a leader. After it, the submitter is told that the
   * outcome is unknown.
   */
  private static final long PATIENCE_MS = 5_000;

  private final long term;
  private final ByteString payload;
  private final CompletableFuture<RoundOutcome> outcome = new CompletableFuture<>();

  /**
   * The entry's index; negative before the entry has one. The monitor guards this field and all
   * below.
   */
  private long index = -1;

  private boolean givenUp;

  /** The outcome that a replica has reported; null before. */
  private @Nullable RoundOutcome told;

  /** True once the round's leader will not answer any more. */
  private boolean orphaned;

  public Proposal(long term, ByteBuffer payload) {
    this.term = term;
    this.payload = UnsafeByteOperations.unsafeWrap(payload);
  }

  public long term() {
    return term;
  }

  public CompletableFuture<RoundOutcome> outcome() {
    return outcome;
  }

  /**
   * Gives the round its index in the journal. Returns false if the round was given up, so that it
   * must not enter the journal.
   */
  public synchronized boolean place(long at) {
    if (givenUp) {
      return false;
    }
    index = at;
    return true;
  }

  /** Called when the leader has applied the entry. */
  public void applied(long at, Object result) {
    outcome.complete(new RoundOutcome.Applied(at, result));
  }

  /**
   * Called when a replica knows what is committed at this round's place. While the leader can still
   * answer, its answer comes first. Reads that follow the answer go to the leader, which must have
   * applied the entry.
   */
  public void told(RoundOutcome what) {
    synchronized (this) {
      if (told == null) {
        told = what;
      }
      if (!orphaned) {
        return;
      }
    }
    complete(what);
  }

  /**
   * Called when the leader will not answer. Completes at once if the outcome is known. Otherwise
   * completes when a replica reports the outcome, or after a few seconds as unknown.
   */
  public void failed(String reason) {
    if (!settle(reason)) {
      var _ =
          outcome.completeOnTimeout(
              new RoundOutcome.Unknown(reason), PATIENCE_MS, TimeUnit.MILLISECONDS);
    }
  }

  /**
   * Called when the leader will not answer and no replica is left that could report the outcome.
   */
  public void abandoned(String reason) {
    if (!settle(reason)) {
      complete(new RoundOutcome.Unknown(reason));
    }
  }

  /** Completes the round if its outcome is known. Returns whether it is known. */
  private boolean settle(String reason) {
    RoundOutcome known;
    synchronized (this) {
      orphaned = true;
      givenUp |= index < 0;
      known = givenUp ? new RoundOutcome.NotAppended(reason) : told;
    }
    if (known != null) {
      complete(known);
    }
    return known != null;
  }

  /**
   * Completes the round on a thread of its own, because Ratis fails requests and applies entries
   * while it holds its locks.
   */
  private void complete(RoundOutcome what) {
    var _ = outcome.completeAsync(() -> what, Thread::startVirtualThread);
  }

  @Override
  public ByteString getContent() {
    return payload;
  }
}
