package io.ottla.client.producer;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.ottla.client.OttlaException;
import io.ottla.client.OttlaException.Appended;
import io.ottla.client.wire.Backoff;
import io.ottla.client.wire.Fields;
import io.ottla.client.wire.Request;
import io.ottla.client.wire.Response;
import io.ottla.client.wire.Transport;
import java.net.ConnectException;
import java.net.http.HttpConnectTimeoutException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import javax.net.ssl.SSLHandshakeException;
import org.jspecify.annotations.Nullable;

/**
 * Delivers the batches of one topic. A batch is finished before the next begins, which keeps the
 * order. One owner at a time.
 *
 * <p>Records with ids can always be sent again. Other records travel in a numbered request, whose
 * bytes must stay the same while any unanswered record of it may be in the log. Each event names
 * its partition, so that a retry meets the first attempt even if the topic has grown.
 */
final class TopicSender {
  private static final Duration SERVER_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration ANSWER_TIMEOUT = SERVER_TIMEOUT.plusSeconds(5);
  private static final long REFRESH_NANOS = Duration.ofMinutes(5).toNanos();

  final LongAdder requests = new LongAdder();
  private final String topic;
  private final ProducerConfig config;
  private final Transport transport;
  private final BooleanSupplier aborted;
  private final Backoff backoff;

  // The topic as the server last described it; no partitions means that it must be asked.
  private String cluster = "";
  private int partitions;
  private long describedNanos;

  private @Nullable Long producerId;
  private long sequence;

  /** Stands in for the hash of records without a key, and moves on with each request. */
  private int turn = ThreadLocalRandom.current().nextInt();

  TopicSender(String topic, ProducerConfig config, Transport transport, BooleanSupplier aborted) {
    this.topic = topic;
    this.config = config;
    this.transport = transport;
    this.aborted = aborted;
    this.backoff = new Backoff(config.retryBackoff, config.retryBackoff.multipliedBy(10));
  }

  /** Returns when each record is appended or given up. */
  void deliver(List<Pending> batch) {
    try {
      new Delivery(batch).run();
    } catch (RuntimeException | Error e) {
      for (Pending record : batch) {
        record.maybeAppended = true;
        record.fail(OttlaException.of("producer_failed", "The producer failed: " + e + ".", e));
      }
    }
  }

  private long nanosLeft(Pending record) {
    return record.createdNanos + NANOSECONDS.convert(config.deliveryTimeout) - System.nanoTime();
  }

  /** The attempts for one batch. */
  private final class Delivery {
    private final Pending newest;
    private final boolean hasIds;
    private final boolean numbered;

    /** The records of the current request, in its order. Some may have their results already. */
    private List<Pending> records;

    private @Nullable Request request;
    private @Nullable Response answer;
    private String lastFailure = "";

    Delivery(List<Pending> batch) {
      records = batch;
      newest = batch.get(batch.size() - 1);
      hasIds = newest.id != null;
      numbered = !hasIds && config.enableIdempotence;
    }

    void run() {
      int failures = 0;
      for (expire(); !open().isEmpty(); expire()) {
        int before = open().size();
        try {
          attempt();
        } catch (OttlaException e) {
          open().forEach(record -> failed(record, e));
        }
        if (open().size() == before && !aborted.getAsBoolean()) {
          pause(Math.min(backoff.nanos(++failures, answer), nanosLeft(newest)));
        }
      }
    }

    private List<Pending> open() {
      return records.stream().filter(record -> !record.done).toList();
    }

    private boolean mustKeepBytes() {
      return numbered && open().stream().anyMatch(record -> record.maybeAppended);
    }

    private void expire() {
      boolean sentAgain = mustKeepBytes();
      for (Pending record : open()) {
        if (aborted.getAsBoolean()) {
          record.fail(OttlaException.of("closed", "The producer was closed before the answer."));
        } else if (nanosLeft(record) <= 0) {
          record.maybeAppended |= sentAgain;
          String message = "Not delivered within " + config.deliveryTimeout + "." + lastFailure;
          record.fail(OttlaException.of("delivery_timeout", message));
        }
      }
    }

    private void attempt() {
      if (request == null || !mustKeepBytes()) {
        choosePartitions();
        records = open();
        if (records.isEmpty() || aborted.getAsBoolean()) {
          return;
        }
        request = encode();
      }
      requests.increment();
      try {
        settle(send(request));
      } catch (OttlaException e) {
        requestFailed(e);
      }
    }

    private Fields send(Request next) {
      // An attempt without time to be answered would hide why the earlier ones failed.
      long nanos = Math.min(ANSWER_TIMEOUT.toNanos(), Math.max(1_000_000_000, nanosLeft(newest)));
      answer = null;
      answer = transport.send(next.timeout(Duration.ofNanos(nanos)));
      return Fields.of(answer.orThrow());
    }

    private void choosePartitions() {
      if (partitions == 0
          || System.nanoTime() - describedNanos > REFRESH_NANOS
          || open().stream()
              .anyMatch(one -> one.partition != null && one.partition >= partitions)) {
        Fields described = send(Request.get("topic", topic).query("cluster", config.cluster));
        producerId = described.text("cluster").equals(cluster) ? producerId : null;
        cluster = described.text("cluster");
        partitions = described.objects("partitions", one -> one).size();
        describedNanos = System.nanoTime();
      }
      turn++;
      for (Pending record : open()) {
        if (record.partition == null) {
          record.partition =
              Murmur2.partition(record.hash == null ? turn : record.hash, partitions);
        } else if (record.partition < 0 || record.partition >= partitions) {
          String message = "Topic " + topic + " has no partition " + record.partition + ".";
          record.fail(OttlaException.of("partition_out_of_range", message));
        }
      }
    }

    private Request encode() {
      Map<String, Object> head = new LinkedHashMap<>();
      head.put("topic", topic);
      head.put("cluster", cluster);
      head.put("timeout_ms", SERVER_TIMEOUT.toMillis());
      if (!hasIds) {
        head.put("results", "partitions");
      }
      if (numbered) {
        if (producerId == null) {
          Request register = Request.post("producer").field("name", config.clientId);
          producerId = send(register.field("cluster", cluster)).number("producer_id");
        }
        head.put("producer_id", producerId);
        head.put("sequence", ++sequence);
      }
      return EventJson.request(head, records, config.compression);
    }

    /** Takes the results: one for each record with an id, or else one for each partition. */
    private void settle(Fields document) {
      if (hasIds) {
        List<Fields> results = document.objects("events", one -> one);
        checkCount(results.size(), records);
        for (int i = 0; i < results.size(); i++) {
          settle(List.of(records.get(i)), results.get(i));
        }
      } else {
        Fields results = document.object("partitions");
        records.stream()
            .collect(Collectors.groupingBy(record -> String.valueOf(record.partition)))
            .forEach((partition, share) -> settle(share, results.object(partition)));
      }
    }

    private void settle(List<Pending> share, Fields result) {
      if (result.members().containsKey("error")) {
        refused(share, OttlaException.of(207, result.object("error").members()));
        return;
      }
      checkCount(hasIds ? 1 : result.number("count"), share);
      long offset = result.number(hasIds ? "offset" : "first");
      for (Pending record : share) {
        record.complete(topic, offset++, Boolean.TRUE.equals(result.members().get("repeated")));
      }
    }

    private void requestFailed(OttlaException failure) {
      if (Set.of("topic_not_found", "partition_out_of_range").contains(failure.code())) {
        partitions = 0;
      }
      if (numbered && Set.of("unknown_producer", "producer_expired").contains(failure.code())) {
        // Under a new number, the server would not recognize what an earlier attempt has appended.
        producerId = null;
        open().stream().filter(one -> one.maybeAppended).forEach(one -> one.fail(failure));
      } else if (failure.attributes().get("index") instanceof Long index
          && appendedNothing(failure)
          && !mustKeepBytes()) {
        records.get(index.intValue()).fail(failure);
      } else {
        refused(open(), failure);
      }
    }

    private void refused(List<Pending> share, OttlaException failure) {
      Object reusedId = failure.code().equals("id_reused") ? failure.attributes().get("id") : null;
      for (Pending record : share) {
        record.maybeAppended |= !appendedNothing(failure);
        if (reusedId == null || reusedId.equals(record.id)) {
          failed(record, failure);
        }
      }
    }

    /** Gives up the record, unless a retry is safe and may succeed. */
    private void failed(Pending record, OttlaException failure) {
      lastFailure = " The last attempt: " + failure.getMessage();
      boolean safe = hasIds || numbered || !record.maybeAppended;
      if (!safe || !mayPass(failure)) {
        record.fail(failure);
      }
    }
  }

  private static void checkCount(long results, List<Pending> records) {
    if (results != records.size()) {
      throw OttlaException.noAnswer("bad_answer", "The answer does not fit the request.", null);
    }
  }

  private static boolean mayPass(OttlaException failure) {
    return failure.retriable()
        || failure.status() == 408
        || failure.status() == 429
        || (failure.status() >= 500 && failure.appended().orElse(null) == Appended.UNKNOWN);
  }

  private static boolean appendedNothing(OttlaException failure) {
    return failure.appended().orElse(null) == Appended.NO
        || failure.getCause() instanceof ConnectException
        || failure.getCause() instanceof SSLHandshakeException
        || failure.getCause() instanceof HttpConnectTimeoutException;
  }

  private static void pause(long nanos) {
    try {
      NANOSECONDS.sleep(nanos);
    } catch (InterruptedException e) {
      // The producer gives up, which the caller sees next.
    }
  }
}
