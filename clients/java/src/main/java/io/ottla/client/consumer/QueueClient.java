package io.ottla.client.consumer;

import io.ottla.client.OttlaException;
import io.ottla.client.wire.Backoff;
import io.ottla.client.wire.Request;
import io.ottla.client.wire.Transport;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** Sends a worker's requests to its queue, and reports its warnings. Thread-safe. */
record QueueClient(
    Transport transport,
    @Nullable String cluster,
    String name,
    boolean raw,
    BiConsumer<String, @Nullable Throwable> warnings) {
  private static final int FAILURES_PER_WARNING = 30;

  /** Starts a request for the action {@code take} or {@code ack}. */
  Request request(String action) {
    return Request.post("queue", name, action).query("cluster", cluster);
  }

  PageParser.Parsed send(Request request) {
    return PageParser.read(transport.send(request).orThrow());
  }

  void warn(String message) {
    warnings.accept(message, null);
  }

  /** Reports a failed request, and pauses before its retry. */
  void backOff(OttlaException failure, int earlierFailures) {
    if (earlierFailures % FAILURES_PER_WARNING == 0) {
      warn("Retrying: " + failure.getMessage());
    }
    try {
      TimeUnit.NANOSECONDS.sleep(Backoff.DEFAULT.delayNanos(earlierFailures + 1));
    } catch (InterruptedException e) {
      // Only application code interrupts here, and it meant a handler that has since returned.
    }
  }

  /** Returns whether the lease that a request acknowledged or renewed was lost. */
  static boolean reportsLoss(PageParser.Parsed response) {
    return !response.otherFields().texts("lost").isEmpty();
  }
}
