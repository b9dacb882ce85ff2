package io.ottla.client.producer;

import io.ottla.client.OttlaException;
import io.ottla.client.wire.Backoff;
import io.ottla.client.wire.Request;
import io.ottla.client.wire.Transport;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The topics as the server has described them. A description that is older than 5 minutes is
 * refreshed in the background, so that nobody waits for a known topic. Thread-safe; two threads may
 * ask for the same topic at once.
 */
final class Topics {
  private static final long FRESH_NANOS = Duration.ofMinutes(5).toNanos();

  private static final Duration ATTEMPT = Duration.ofSeconds(10);

  private final Transport transport;
  private final @Nullable String cluster;
  private final Backoff backoff;
  private final LongSupplier nanoClock;
  private final Map<String, KnownTopic> known = new ConcurrentHashMap<>();
  private final Set<String> refreshing = ConcurrentHashMap.newKeySet();

  Topics(Transport transport, @Nullable String cluster, Backoff backoff, LongSupplier nanoClock) {
    this.transport = transport;
    this.cluster = cluster;
    this.backoff = backoff;
    this.nanoClock = nanoClock;
  }

  /** The server's description of a topic, with the time of the answer. */
  record KnownTopic(String cluster, int partitions, long atNanos) {}

  /** Returns the topic. Waits for the server's answer only if the topic is not known. */
  KnownTopic find(String name, Duration within) {
    KnownTopic last = known(name);
    return last == null ? ask(name, within) : last;
  }

  /** Returns the last description of the topic, or null. Does not wait. */
  @Nullable KnownTopic known(String name) {
    KnownTopic last = known.get(name);
    if (last != null
        && nanoClock.getAsLong() - last.atNanos >= FRESH_NANOS
        && refreshing.add(name)) {
      try {
        transport.threads().execute(() -> refresh(name));
      } catch (RejectedExecutionException e) {
        refreshing.remove(name); // the producer is ending
      }
    }
    return last;
  }

  private void refresh(String name) {
    try {
      ask(name, ATTEMPT);
    } catch (OttlaException e) {
      // The next send to this topic will report the failure.
      if (e.code().equals("topic_not_found")) {
        known.remove(name);
      }
    } finally {
      refreshing.remove(name);
    }
  }

  private KnownTopic ask(String name, Duration within) {
    Request request = Request.get("topic", name).query("cluster", cluster);
    request.timeout(within.compareTo(ATTEMPT) < 0 ? within.plusMillis(1) : ATTEMPT);
    Map<String, Object> answer = backoff.send(transport, request, within).json();
    if (!(answer.get("partitions") instanceof List<?> partitions)
        || partitions.isEmpty()
        || !(answer.get("cluster") instanceof String home)) {
      throw OttlaException.noAnswer("bad_answer", "The answer does not describe a topic.", null);
    }
    KnownTopic topic = new KnownTopic(home, partitions.size(), nanoClock.getAsLong());
    known.put(name, topic);
    return topic;
  }

  /** Makes the next lookup of the topic ask the server. */
  void forget(String topic) {
    known.remove(topic);
  }
}
