package io.ottla.state.queue;

import io.ottla.state.queue.QueueCommand.Ack;
import io.ottla.state.queue.QueueCommand.AckAndTake;
import io.ottla.state.queue.QueueCommand.QueueRules;
import io.ottla.state.queue.QueueCommand.TakeMode;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/** Creates takes with distinct ids, as the server does. Thread-safe. */
public final class Takes {
  /** Starts above the ids that tests choose themselves. */
  private static final AtomicInteger LAST_ID = new AtomicInteger(1000);

  private Takes() {}

  /** Returns a take that adds events to its lease. */
  public static AckAndTake of(QueueRules rules, long lease, int maxEvents, List<Ack> acks) {
    return of(rules, lease, maxEvents, TakeMode.NEW, acks);
  }

  static AckAndTake of(QueueRules rules, long lease, int maxEvents, TakeMode mode, List<Ack> acks) {
    return new AckAndTake(rules, lease, maxEvents, mode, false, acks, LAST_ID.incrementAndGet());
  }
}
