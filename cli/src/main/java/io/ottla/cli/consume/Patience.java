package io.ottla.cli.consume;

import io.ottla.cli.terminal.Console;
import io.ottla.client.OttlaException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;

/**
 * Repeats a request that a server cannot answer at the moment, such as while a leader is elected.
 * Says once what it waits for. Thread-safe.
 */
final class Patience {
  private static final Duration PAUSE = Duration.ofMillis(200);

  private final Console console;
  private final Duration limit;
  private final Duration quiet;
  private final AtomicBoolean said = new AtomicBoolean();
  private volatile boolean ended;

  /**
   * Creates an instance that has not waited yet.
   *
   * @param limit the time for which a request is repeated
   * @param quiet the time for which refusals are not reported; a missing answer is reported at once
   */
  Patience(Console console, Duration limit, Duration quiet) {
    this.console = console;
    this.limit = limit;
    this.quiet = quiet;
  }

  /** Returns the patience of a command that is to end: half a minute. */
  static Patience ofReader(Console console) {
    return new Patience(console, Duration.ofSeconds(30), Duration.ofSeconds(2));
  }

  /** Returns the patience of a command that waits for new events, however long they take. */
  static Patience ofFollower(Console console) {
    return new Patience(console, Duration.ofNanos(Long.MAX_VALUE), Duration.ofSeconds(2));
  }

  /** Ends all waiting: from now on, no request is repeated. */
  void end() {
    ended = true;
  }

  /**
   * Returns the answer. Throws the last failure if the time is over, or at once if repeating the
   * request is of no use.
   */
  <T> T ask(Supplier<T> question) throws InterruptedException {
    long startedNanos = System.nanoTime();
    while (true) {
      try {
        T answer = question.get();
        if (said.compareAndSet(true, false)) {
          console.say("ottla: the server answers again");
        }
        return answer;
      } catch (OttlaException e) {
        if (Thread.interrupted() || e.code().equals("interrupted")) {
          throw new InterruptedException();
        }
        long waitedNanos = System.nanoTime() - startedNanos;
        if (ended || !e.retriable() || waitedNanos > limit.toNanos()) {
          throw e;
        }
        // The client itself reports no_leader, without a status, but the server has answered.
        boolean unanswered = e.status() == 0 && !e.code().equals("no_leader");
        if ((unanswered || waitedNanos > quiet.toNanos()) && said.compareAndSet(false, true)) {
          console.say("ottla: " + e.getMessage() + " (" + e.code() + "); trying again");
        }
        Thread.sleep(PAUSE);
      }
    }
  }
}
