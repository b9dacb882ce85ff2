package io.ottla.client.consumer;

import java.util.concurrent.CompletableFuture;

/**
 * Decides when the loops of one worker end by themselves, as specified in {@code
 * docs/internals/workers.md}. Thread-safe; the monitor guards all mutable fields.
 *
 * <p>A loop is <em>searching</em> from {@link #tryBeginSearch} until it gets a job. If the worker
 * stops when idle, a loop whose poll was empty is <em>parked</em> while another one is searching.
 */
final class StopConditions {
  private static final int MAX_EVENTS_PER_TAKE = 1000;

  private final boolean stopsWhenIdle;
  private final int maxJobsPerRound;
  private long unreservedJobs;
  private int loops;
  private int searching;
  private int parked;
  private CompletableFuture<Boolean> resumed = new CompletableFuture<>();

  StopConditions(int loops, long maxJobs, boolean stopsWhenIdle) {
    this.loops = loops;
    this.unreservedJobs = maxJobs;
    this.stopsWhenIdle = stopsWhenIdle;
    this.maxJobsPerRound = maxJobs == Long.MAX_VALUE ? MAX_EVENTS_PER_TAKE / loops : 1;
  }

  boolean stopsWhenIdle() {
    return stopsWhenIdle;
  }

  /** Returns how many jobs a loop may take at once. With a limit on jobs, it reserves only one. */
  int maxJobsPerRound() {
    return maxJobsPerRound;
  }

  /** Reserves one job for a loop. Returns false if none is left, so that the loop must end. */
  synchronized boolean tryBeginSearch() {
    if (unreservedJobs == 0) {
      return false;
    }
    unreservedJobs--;
    searching++;
    return true;
  }

  /** Returns whether all other loops are parked or have ended, so that an idle queue is final. */
  synchronized boolean shouldCheckIdle() {
    return stopsWhenIdle && loops - parked == 1;
  }

  /** Blocks while the calling loop is parked. */
  void onEmptyPoll() {
    CompletableFuture<Boolean> awaited;
    synchronized (this) {
      if (!stopsWhenIdle || searching == 1) {
        return;
      }
      searching--;
      parked++;
      awaited = resumed;
    }
    awaited.join();
  }

  synchronized void onJob() {
    searching--;
    resumeParked();
  }

  synchronized void onLoopEnded() {
    loops--;
    resumeParked();
  }

  private void resumeParked() {
    if (parked > 0) {
      searching += parked;
      parked = 0;
      resumed.complete(true);
      resumed = new CompletableFuture<>();
    }
  }
}
