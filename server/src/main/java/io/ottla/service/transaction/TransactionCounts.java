package io.ottla.service.transaction;

import io.ottla.platform.metrics.Histogram;
import io.ottla.state.transaction.TransactionStep;
import io.ottla.state.transaction.TransactionStep.AddParticipants;
import io.ottla.state.transaction.TransactionStep.EndTxn;
import io.ottla.state.transaction.TransactionStep.ForceAbort;
import io.ottla.state.transaction.TransactionStep.InitProducer;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;

/**
 * Metrics of the transactions that this process has completed. Thread-safe.
 *
 * @param completed the number of transactions, keyed by {@code [outcome, protocol]}
 * @param httpLatencyNanos the latency of HTTP transactions; the Kafka listener measures its own
 *     requests
 */
public record TransactionCounts(
    Map<List<String>, LongAdder> completed, Histogram httpLatencyNanos) {
  TransactionCounts() {
    this(
        new ConcurrentHashMap<>(Map.of(List.of("committed", "http"), new LongAdder())),
        Histogram.ofNanos());
  }

  void increment(String outcome, String protocol) {
    completed.computeIfAbsent(List.of(outcome, protocol), _ -> new LongAdder()).increment();
  }

  void recordKafkaOutcome(TransactionStep step) {
    switch (step) {
      case EndTxn endTxn -> increment(endTxn.commit() ? "committed" : "aborted", "kafka");
      case ForceAbort abort -> increment(abort.timedOut() ? "timed_out" : "fenced", "kafka");
      case InitProducer _ -> increment("fenced", "kafka");
      case AddParticipants _ -> {}
    }
  }
}
