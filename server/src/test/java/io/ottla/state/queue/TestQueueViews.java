package io.ottla.state.queue;

import java.util.List;

/** Observes the state of a queue in one partition. */
public final class TestQueueViews {
  private TestQueueViews() {}

  public static List<DeliveryRange> deadLetters(QueueView view) {
    return view.state.dead.within(0, QueueState.NEVER, Integer.MAX_VALUE);
  }
}
