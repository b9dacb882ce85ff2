package io.ottla.client.admin;

import io.ottla.client.Experimental;
import io.ottla.client.OttlaException;
import io.ottla.client.wire.Backoff;
import io.ottla.client.wire.Request;
import java.time.Duration;
import java.util.Base64;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Erases events by key, as described in {@code docs/operations/erasure.md}. Requires the grant
 * {@code erase:TOPIC}. Obtained from {@link OttlaAdmin#erasures}, whose rules for timeouts and
 * errors apply. Thread-safe.
 */
@Experimental
public final class Erasures {
  /** The maximum number of keys of one erasure. */
  public static final int MAX_KEYS = 10_000;

  private final ClusterClient client;

  Erasures(ClusterClient client) {
    this.client = client;
  }

  /**
   * Starts to erase the existing events of some keys, which cannot be undone. After a failure, the
   * erasure may have started. A second call starts another, which also covers newer events.
   *
   * @param topic the topic name
   * @param keys 1 to {@link #MAX_KEYS} text keys
   * @param force whether to cancel the unfinished jobs and dead letters of the keys. Otherwise the
   *     request fails with {@code data_loss_not_allowed} if there are any
   * @return the status of the new erasure
   */
  public Erasure start(String topic, Collection<String> keys, boolean force) {
    return request(topic, "keys", List.copyOf(keys), force);
  }

  /**
   * Like {@link #start}, for binary keys and those with a schema.
   *
   * @param topic the topic name
   * @param keys the stored bytes of each key, as a raw read returns them
   * @param force whether to cancel the unfinished jobs and dead letters of the keys
   * @return the status of the new erasure
   */
  public Erasure startBinary(String topic, Collection<byte[]> keys, boolean force) {
    List<String> encoded = keys.stream().map(Base64.getEncoder()::encodeToString).toList();
    return request(topic, "keys_base64", encoded, force);
  }

  private Erasure request(String topic, String field, List<String> keys, boolean force) {
    Request request = Request.post("topic", topic, "erasures").field(field, keys);
    return Erasure.of(client.send(request.field("force", force ? true : null)));
  }

  /**
   * {@return the status of an erasure}
   *
   * @param topic the topic name
   * @param id the id of the erasure
   */
  public Erasure describe(String topic, String id) {
    return Erasure.of(client.send(Request.get("topic", topic, "erasures", id)));
  }

  /**
   * {@return the erasures of a topic, newest first}
   *
   * @param topic the topic name
   */
  public List<Erasure> list(String topic) {
    return client.listAll(() -> Request.get("topic", topic, "erasures"), "erasures", Erasure::of);
  }

  /**
   * Blocks until an erasure is completed. Retriable failures do not end the wait.
   *
   * @param topic the topic name
   * @param id the id of the erasure
   * @param timeout the time after which no further request for the status starts
   * @return its final status
   * @throws OttlaException {@code erasure_partial} if it {@linkplain Erasure#isPartial is partial}
   * @throws TimeoutException if it is not known to be completed in time. It then continues
   * @throws InterruptedException if the thread is interrupted between two requests
   */
  public Erasure await(String topic, String id, Duration timeout)
      throws InterruptedException, TimeoutException {
    long startNanos = System.nanoTime();
    for (int polls = 1; ; polls++) {
      OttlaException failure = null;
      try {
        Erasure erasure = describe(topic, id);
        if (erasure.isCompleted()) {
          return erasure;
        }
        if (erasure.isPartial()) {
          throw OttlaException.of(
              "erasure_partial",
              "Events remain whose keys have another encoding, and may be the same keys.");
        }
      } catch (OttlaException e) {
        if (!e.retriable()) {
          throw e;
        }
        failure = e;
      }
      long remainingNanos =
          TimeUnit.NANOSECONDS.convert(timeout) - (System.nanoTime() - startNanos);
      if (remainingNanos <= 0) {
        var timedOut = new TimeoutException("erasure " + id + " is not completed after " + timeout);
        timedOut.initCause(failure);
        throw timedOut;
      }
      TimeUnit.NANOSECONDS.sleep(Math.min(Backoff.DEFAULT.delayNanos(polls), remainingNanos));
    }
  }
}
