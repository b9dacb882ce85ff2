package io.ottla.client.admin;

import io.ottla.client.OttlaException;
import io.ottla.client.wire.Backoff;
import io.ottla.client.wire.Fields;
import io.ottla.client.wire.Request;
import io.ottla.client.wire.Response;
import io.ottla.client.wire.Retries;
import io.ottla.client.wire.Transport;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Sends administrative requests that refer to one cluster, by default without retries. Thread-safe.
 */
record ClusterClient(Transport transport, @Nullable String cluster) {
  static final Duration TIMEOUT = Duration.ofSeconds(60);

  <T> T call(Request request, Function<Response, T> parser) {
    return transport.call(request.query("cluster", cluster).timeout(TIMEOUT), parser);
  }

  Fields send(Request request) {
    return call(request, Fields::of);
  }

  /** Sends a request whose response has no body. */
  void delete(Request request) {
    call(request, Response::requireNoContent);
  }

  /**
   * Returns the items of all pages of a list.
   *
   * @param newRequest creates the request for a page, without its cursor
   * @param field the field of a page that has its items
   */
  <T> List<T> listAll(Supplier<Request> newRequest, String field, Function<Fields, T> parser) {
    return listAll(newRequest, Fields::of, field, parser);
  }

  /** Like the other {@code listAll}, with a custom reader of a page. */
  <T> List<T> listAll(
      Supplier<Request> newRequest,
      Function<Response, Fields> reader,
      String field,
      Function<Fields, T> parser) {
    List<T> items = new ArrayList<>();
    String cursor = null;
    do {
      Fields page = call(newRequest.get().query("cursor", cursor), reader).require(field);
      items.addAll(page.objects(field, parser));
      cursor = page.optionalText("next_cursor");
    } while (cursor != null);
    return List.copyOf(items);
  }

  /**
   * Sends a request that adds events to a queue. Retries for two minutes, also while the queue has
   * no space for them.
   */
  Fields sendUntilQueued(Request request) {
    Request addressed = request.query("cluster", cluster).timeout(TIMEOUT);
    long startNanos = System.nanoTime();
    for (int failures = 1; ; failures++) {
      long delayNanos;
      try {
        return transport.call(addressed, Fields::of);
      } catch (OttlaException e) {
        boolean isTemporary = e.retriable() || e.code().equals("too_many_queues");
        if (!isTemporary || System.nanoTime() - startNanos >= Retries.DEFAULT_TIMEOUT.toNanos()) {
          throw e;
        }
        delayNanos = Backoff.DEFAULT.delayNanos(failures, e);
      }
      try {
        TimeUnit.NANOSECONDS.sleep(delayNanos);
      } catch (InterruptedException e) {
        throw Transport.interrupted(e);
      }
    }
  }

  /** Lists the summary view of a resource, such as {@code topic}. */
  <T> List<T> listSummaries(String resource, Function<Fields, T> parser) {
    return listAll(() -> Request.get(resource).query("view", "summary"), resource + "s", parser);
  }

  /** Lists a resource, such as {@code topic}. */
  <T> List<T> list(String resource, Function<Fields, T> parser) {
    return listAll(() -> Request.get(resource), resource + "s", parser);
  }
}
