package io.ottla.replication.api;

import io.ottla.replication.api.ReplicationGroup.ProposalOutcome;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;
import org.jspecify.annotations.Nullable;

/**
 * An entry that has been submitted to the leader and awaits its outcome. It travels through Ratis
 * as the request message, so that it can be assigned its index when it is appended to the journal.
 * Thread-safe.
 *
 * <p>Invariants:
 *
 * <ul>
 *   <li>If a proposal fails before it has an index, its entry was not and will not be appended. The
 *       index is assigned under the journal lock, and never to a cancelled proposal.
 *   <li>If a proposal fails after it has an index, its outcome depends on which entry is committed
 *       at that index. Any replica that is still applying entries can report this (see {@code
 *       PendingProposals}).
 * </ul>
 */
public final class Proposal implements Message {
  /** Time allowed for electing a new leader before the outcome is reported as unknown. */
  private static final long OUTCOME_TIMEOUT_MS = 5_000;

  private final long term;
  private final ByteString payload;
  private final CompletableFuture<ProposalOutcome> outcome = new CompletableFuture<>();

  /**
   * The journal index, or negative until assigned. This field and those below are guarded by this.
   */
  private long index = -1;

  private boolean cancelled;

  /** The outcome reported by a replica, or null if there is none yet. */
  private @Nullable ProposalOutcome reportedOutcome;

  /** True once no response from the leader is expected. */
  private boolean orphaned;

  public Proposal(long term, ByteBuffer payload) {
    this.term = term;
    this.payload = UnsafeByteOperations.unsafeWrap(payload);
  }

  public long term() {
    return term;
  }

  public CompletableFuture<ProposalOutcome> outcome() {
    return outcome;
  }

  /**
   * Records the journal index of this proposal.
   *
   * @return false if the proposal was cancelled and must not be appended
   */
  public synchronized boolean tryAssignIndex(long entryIndex) {
    if (cancelled) {
      return false;
    }
    index = entryIndex;
    return true;
  }

  /** Completes the proposal after the leader has applied its entry. */
  public void onApplied(long entryIndex, Object result) {
    outcome.complete(new ProposalOutcome.Applied(entryIndex, result));
  }

  /**
   * Records the outcome that a replica has derived from the committed entries. Completes the
   * proposal only if the leader can no longer respond. The leader's response takes precedence
   * because subsequent reads go to the leader, which must have applied the entry by then.
   */
  public void reportOutcome(ProposalOutcome result) {
    synchronized (this) {
      if (reportedOutcome == null) {
        reportedOutcome = result;
      }
      if (!orphaned) {
        return;
      }
    }
    complete(result);
  }

  /**
   * Signals that the leader will not respond. If the outcome is known, the proposal completes
   * immediately. Otherwise it completes when a replica reports the outcome, or as unknown after a
   * timeout.
   */
  public void fail(String reason) {
    if (!orphanAndTryComplete(reason)) {
      var _ =
          outcome.completeOnTimeout(
              new ProposalOutcome.Unknown(reason), OUTCOME_TIMEOUT_MS, TimeUnit.MILLISECONDS);
    }
  }

  /**
   * Signals that the leader will not respond and no replica remains to report the outcome.
   * Completes the proposal as unknown unless its outcome is already known.
   */
  public void abandon(String reason) {
    if (!orphanAndTryComplete(reason)) {
      complete(new ProposalOutcome.Unknown(reason));
    }
  }

  /**
   * Marks the proposal as orphaned and completes it if its outcome is known. Returns whether the
   * outcome is known.
   */
  private boolean orphanAndTryComplete(String reason) {
    ProposalOutcome knownOutcome;
    synchronized (this) {
      orphaned = true;
      cancelled |= index < 0;
      knownOutcome = cancelled ? new ProposalOutcome.NotAppended(reason) : reportedOutcome;
    }
    if (knownOutcome != null) {
      complete(knownOutcome);
    }
    return knownOutcome != null;
  }

  /**
   * Completes the future on a separate thread, because Ratis holds locks while it fails requests
   * and applies entries.
   */
  private void complete(ProposalOutcome result) {
    var _ = outcome.completeAsync(() -> result, Thread::startVirtualThread);
  }

  @Override
  public ByteString getContent() {
    return payload;
  }
}
