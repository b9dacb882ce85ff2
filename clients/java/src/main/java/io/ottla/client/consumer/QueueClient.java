package io.ottla.client.consumer;

import io.ottla.client.wire.Backoff;
import io.ottla.client.wire.Request;
import io.ottla.client.wire.Response;
import io.ottla.client.wire.Retries;
import io.ottla.client.wire.Transport;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** Sends a worker's requests to its queue, and reports its warnings. Thread-safe. */
record QueueClient(
    Transport transport,
    @Nullable String cluster,
    String name,
    boolean raw,
    BiConsumer<String, @Nullable Throwable> warnings) {

  /** Starts a request for the action {@code take} or {@code ack}. */
  Request request(String action) {
    return Request.post("queue", name, action).query("cluster", cluster);
  }

  /** Makes one attempt. */
  PageParser.Parsed send(Request request) {
    return transport.call(request, QueueClient::parse);
  }

  private static PageParser.Parsed parse(Response response) {
    PageParser.Parsed parsed = PageParser.read(response);
    parsed.otherFields().require("lost");
    return parsed;
  }

  void warn(String message) {
    warnings.accept(message, null);
  }

  Retries newRetries() {
    return new Retries(Backoff.DEFAULT, this::warn);
  }

  /** Returns whether the lease that a request acknowledged or renewed was lost. */
  static boolean reportsLoss(PageParser.Parsed response) {
    return !response.otherFields().texts("lost").isEmpty();
  }
}
