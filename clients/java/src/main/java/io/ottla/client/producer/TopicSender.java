package io.ottla.client.producer;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.ottla.client.OttlaException;
import io.ottla.client.wire.Backoff;
import io.ottla.client.wire.Fields;
import io.ottla.client.wire.Request;
import io.ottla.client.wire.Response;
import io.ottla.client.wire.Retries;
import io.ottla.client.wire.Transport;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Sends the batches of one topic, with retries. Thread-safe; {@link TopicQueue} determines which
 * batches may be sent concurrently.
 *
 * <p>Records with ids are always safe to retry. Other records are sent with a {@link Sequence}, and
 * their request must be resent byte for byte while any unacknowledged record in it may have been
 * appended. Each of them carries an explicit partition, so that a retry is deduplicated even if
 * partitions have been added to the topic. The server partitions records with ids, because
 * producers with different partition counts could otherwise store one id in two partitions. It also
 * partitions keys that it may encode, because the encoded bytes decide.
 *
 * <p>If the server has no space for the producer, the records get generated ids instead of a
 * sequence. Invariant: a record gets one only if no attempt may have appended it, and keeps it.
 *
 * <p>After a {@code 413}, a batch is sent in smaller requests, one after another. Sequenced records
 * that may have been appended fail instead, because a different request could duplicate them.
 */
final class TopicSender {
  private static final Duration SERVER_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration RESPONSE_TIMEOUT = SERVER_TIMEOUT.plusSeconds(5);
  private static final long METADATA_MAX_AGE_NANOS = Duration.ofMinutes(5).toNanos();
  private static final int CONTENT_TOO_LARGE = 413;

  final LongAdder requestCount = new LongAdder();
  private final String topic;
  private final ProducerConfig config;
  private final Transport transport;
  private final BooleanSupplier aborted;
  private final Backoff backoff;

  /** The size limit of a request's records. It is half of the smallest size that was rejected. */
  private final AtomicInteger maxRequestBytes = new AtomicInteger(Integer.MAX_VALUE);

  // Cached topic metadata. A partition count of 0 forces a refresh.
  private volatile String cluster = "";
  private volatile int partitionCount;
  private volatile boolean isFramed;
  private volatile long lastRefreshNanos;

  /**
   * Used in place of the hash for records with neither key nor id. Incremented for each new
   * request.
   */
  private final AtomicInteger roundRobinCounter =
      new AtomicInteger(ThreadLocalRandom.current().nextInt());

  TopicSender(String topic, ProducerConfig config, Transport transport, BooleanSupplier aborted) {
    this.topic = topic;
    this.config = config;
    this.transport = transport;
    this.aborted = aborted;
    this.backoff = new Backoff(config.retryBackoff, config.retryBackoff.multipliedBy(10));
  }

  /**
   * Returns the partition count by which to predict partitions. It is 1 if the next batch has to
   * fetch it, or if the server may encode the keys.
   */
  int currentPartitionCount() {
    int count = cachedPartitionCount();
    return isFramed ? 1 : Math.max(1, count);
  }

  private int cachedPartitionCount() {
    return System.nanoTime() - lastRefreshNanos > METADATA_MAX_AGE_NANOS ? 0 : partitionCount;
  }

  /** Blocks until every record has been appended or has failed. */
  void deliver(List<PendingRecord> batch) {
    var delivery = new Delivery(batch);
    try {
      delivery.run();
    } catch (RuntimeException | Error e) {
      for (PendingRecord record : batch) {
        record.mayBeAppended = true;
        record.fail(OttlaException.of("producer_failed", "The producer failed: " + e + ".", e));
      }
    } finally {
      delivery.closeSequence();
    }
  }

  private long remainingNanos(PendingRecord record) {
    long ageNanos = config.deliveryClock.getAsLong() - record.createdNanos;
    return NANOSECONDS.convert(config.deliveryTimeout) - ageNanos;
  }

  /** The retry loop and its state for one batch. */
  private final class Delivery {
    private final List<PendingRecord> batch;
    private boolean hasIds;
    private boolean isSequenceRefused;

    /** The records of the current request, in request order. Some may already have completed. */
    private List<PendingRecord> records = List.of();

    private @Nullable Request request;
    private @Nullable Sequence sequence;
    private boolean hasResultPerRecord;
    private @Nullable OttlaException lastFailure;

    Delivery(List<PendingRecord> batch) {
      this.batch = batch;
      hasIds = batch.get(0).id != null;
    }

    private boolean isSequenced() {
      return !hasIds && config.enableIdempotence;
    }

    void run() {
      var retries = new Retries(backoff, config::warn);
      for (expire(); !incomplete(batch).isEmpty(); expire()) {
        int incompleteBefore = incomplete(batch).size();
        try {
          attempt();
        } catch (OttlaException e) {
          incomplete(batch).forEach(record -> failUnlessRetriable(record, e));
        }
        if (lastFailure != null
            && incomplete(batch).size() == incompleteBefore
            && !aborted.getAsBoolean()) {
          long delayNanos = retries.onFailure(lastFailure);
          pause(Math.min(delayNanos, longestRemainingNanos()));
        }
      }
    }

    private long longestRemainingNanos() {
      return remainingNanos(
          Collections.max(batch, (a, b) -> Long.signum(a.createdNanos - b.createdNanos)));
    }

    void closeSequence() {
      if (sequence != null) {
        sequence.close();
      }
    }

    private boolean mustResendUnchanged() {
      return isSequenced() && incomplete(records).stream().anyMatch(record -> record.mayBeAppended);
    }

    private void expire() {
      boolean willBeResent = mustResendUnchanged();
      for (PendingRecord record : incomplete(batch)) {
        if (aborted.getAsBoolean()) {
          record.fail(
              OttlaException.of(
                  "closed", "The producer was closed before the record was acknowledged."));
        } else if (remainingNanos(record) <= 0) {
          record.mayBeAppended |=
              willBeResent && record.number <= records.get(records.size() - 1).number;
          String cause = lastFailure == null ? "" : " Last error: " + lastFailure.getMessage();
          String message = "Not delivered within " + config.deliveryTimeout + "." + cause;
          record.fail(OttlaException.of("delivery_timeout", message));
        }
      }
    }

    private void attempt() {
      if (request == null || !mustResendUnchanged()) {
        hasIds |= isSequenceRefused;
        choosePartitions();
        records = nextRequestsRecords();
        if (records.isEmpty() || aborted.getAsBoolean()) {
          return;
        }
        request = encode();
      }
      requestCount.increment();
      try {
        publish(request);
      } catch (OttlaException e) {
        handleRequestFailure(e);
      }
    }

    /** Returns the first incomplete record, and as many of the following ones as fit. */
    private List<PendingRecord> nextRequestsRecords() {
      List<PendingRecord> next = new ArrayList<>();
      int bytes = 0;
      for (PendingRecord record : incomplete(batch)) {
        bytes += record.sizeBytes();
        if (!next.isEmpty() && bytes > maxRequestBytes.get()) {
          break;
        }
        next.add(record);
      }
      return next;
    }

    /** Applies the results of a publish, which an error has too if some partitions committed. */
    private void publish(Request outgoing) {
      Fields results;
      try {
        results = send(outgoing);
      } catch (OttlaException e) {
        if (!Boolean.FALSE.equals(e.attributes().get("committed"))) {
          throw e;
        }
        handleResponse(new Fields(e.attributes()));
        lastFailure = e; // which has the Retry-After
        return;
      }
      handleResponse(results);
    }

    private Fields send(Request outgoing) {
      // Allow at least one second, so that a final timeout does not mask why earlier attempts
      // failed.
      long timeoutNanos =
          Math.min(
              Math.min(RESPONSE_TIMEOUT.toNanos(), transport.shareNanos(config.deliveryTimeout)),
              Math.max(1_000_000_000, longestRemainingNanos()));
      return transport.call(
          outgoing.timeout(Duration.ofNanos(timeoutNanos)),
          response -> Fields.of(response).require("cluster"));
    }

    private void choosePartitions() {
      int cachedCount = cachedPartitionCount();
      int count = cachedCount;
      if (count == 0
          || incomplete(batch).stream()
              .anyMatch(record -> record.partition != null && record.partition >= cachedCount)) {
        Fields metadata = send(Request.get("topic", topic).query("cluster", config.cluster));
        cluster = metadata.text("cluster");
        count = metadata.integer("partitions");
        isFramed = "framed".equals(metadata.optionalText("schema_validation"));
        partitionCount = count;
        lastRefreshNanos = System.nanoTime();
      }
      int roundRobin = roundRobinCounter.incrementAndGet();
      for (PendingRecord record : incomplete(batch)) {
        if (record.partition == null && (hasIds || mayEncodeKey(record))) {
          continue;
        }
        // The partition of a waiting record is gone if the topic was re-created with fewer.
        if (record.partition == null
            || (!record.hasExplicitPartition && record.partition >= count)) {
          record.partition =
              Murmur2.partition(record.hash == null ? roundRobin : record.hash, count);
        } else if (record.partition < 0 || record.partition >= count) {
          String message = "Topic " + topic + " has no partition " + record.partition + ".";
          record.fail(OttlaException.of("partition_out_of_range", message));
        }
      }
    }

    private boolean mayEncodeKey(PendingRecord record) {
      return record.hasKeySchemaId || (isFramed && record.hasKey);
    }

    private Request encode() {
      hasResultPerRecord = hasIds || records.stream().anyMatch(record -> record.partition == null);
      Map<String, Object> envelope = new LinkedHashMap<>();
      envelope.put("topic", topic);
      envelope.put("cluster", cluster);
      envelope.put("timeout_ms", SERVER_TIMEOUT.toMillis());
      if (!hasResultPerRecord) {
        envelope.put("results", "partitions");
      }
      if (hasIds) {
        generateMissingIds();
      } else if (isSequenced()) {
        closeSequence();
        sequence = Sequence.open(topic);
        envelope.putAll(sequence.fields());
      }
      return EventJson.buildRequest(envelope, records, config.compression);
    }

    private void generateMissingIds() {
      for (PendingRecord record : records) {
        if (record.id == null && record.generatedId == null) {
          record.generatedId = UUID.randomUUID().toString();
        }
      }
    }

    /**
     * Applies a produce response, which has one result per record if the server chooses partitions,
     * and one per partition otherwise.
     */
    private void handleResponse(Fields document) {
      String cluster = document.text("cluster");
      if (hasResultPerRecord) {
        List<Fields> results = document.objects("events");
        checkCount(results.size(), records);
        for (int i = 0; i < results.size(); i++) {
          handleResult(cluster, List.of(records.get(i)), results.get(i));
        }
      } else {
        Fields results = document.object("partitions");
        records.stream()
            .collect(Collectors.groupingBy(record -> String.valueOf(record.partition)))
            .forEach((partition, partitionRecords) ->
                handleResult(cluster, partitionRecords, results.object(partition)));
      }
    }

    private void handleResult(String cluster, List<PendingRecord> partitionRecords, Fields result) {
      if (result.members().containsKey("error")) {
        Fields error = result.object("error");
        handleError(partitionRecords, OttlaException.of(error.integer("status"), error.members()));
        return;
      }
      checkCount(hasResultPerRecord ? 1 : result.number("count"), partitionRecords);
      long offset = result.number(hasResultPerRecord ? "offset" : "first_offset");
      boolean repeated = result.isTrue("repeated");
      for (PendingRecord record : partitionRecords) {
        int partition =
            hasResultPerRecord
                ? result.integer("partition")
                : Objects.requireNonNull(record.partition);
        if (!repeated && isPartitionCountOutdated(record, partition)) {
          // Later records with this key and no id must go to the same partition.
          partitionCount = 0;
        }
        record.complete(cluster, topic, partition, offset++, repeated);
      }
    }

    /** Returns whether the server chose another partition than the cached count selects. */
    private boolean isPartitionCountOutdated(PendingRecord record, int chosenPartition) {
      int count = partitionCount;
      return record.partition == null
          && record.hash != null
          && !mayEncodeKey(record)
          && count > 0
          && Murmur2.partition(record.hash, count) != chosenPartition;
    }

    private void handleRequestFailure(OttlaException failure) {
      if (Set.of("topic_not_found", "partition_out_of_range").contains(failure.code())) {
        partitionCount = 0;
      }
      if (failure.attributes().get("index") instanceof Long index
          && !failure.retriable()
          && !failure.mayBeAppended()
          && !mustResendUnchanged()) {
        records.get(index.intValue()).fail(failure);
      } else {
        handleError(incomplete(records), failure);
      }
    }

    private void handleError(List<PendingRecord> rejected, OttlaException failure) {
      if (failure.status() == CONTENT_TOO_LARGE && rejected.size() > 1) {
        split(rejected, failure);
        return;
      }
      isSequenceRefused |= failure.code().equals("too_many_producers");
      Object reusedId = failure.code().equals("id_reused") ? failure.attributes().get("id") : null;
      for (PendingRecord record : rejected) {
        record.mayBeAppended |= failure.mayBeAppended();
        if (reusedId == null || reusedId.equals(record.id)) {
          failUnlessRetriable(record, failure);
        }
      }
    }

    private void split(List<PendingRecord> rejected, OttlaException failure) {
      lastFailure = failure;
      int rejectedBytes = rejected.stream().mapToInt(PendingRecord::sizeBytes).sum();
      maxRequestBytes.accumulateAndGet(rejectedBytes / 2, Math::min);
      if (isSequenced()) {
        rejected.stream()
            .filter(record -> record.mayBeAppended)
            .forEach(record -> record.fail(failure));
      }
    }

    /** Fails the record, unless the error is retriable and a retry cannot create a duplicate. */
    private void failUnlessRetriable(PendingRecord record, OttlaException failure) {
      lastFailure = failure;
      boolean safeToRetry = hasIds || isSequenced() || !record.mayBeAppended;
      if (!safeToRetry || !failure.retriable()) {
        record.fail(failure);
      }
    }
  }

  private static void checkCount(long resultCount, List<PendingRecord> records) {
    if (resultCount != records.size()) {
      throw Response.malformed("The response does not match the request.", null);
    }
  }

  private static List<PendingRecord> incomplete(List<PendingRecord> records) {
    return records.stream().filter(record -> !record.done).toList();
  }

  private static void pause(long nanos) {
    try {
      NANOSECONDS.sleep(nanos);
    } catch (InterruptedException e) {
      // The producer is aborting, which the caller checks next.
    }
  }
}
