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
 * The transactions that this process has ended. Thread-safe.
 *
 * @param ends their number, by outcome and protocol
 * @param httpNanos the times of requests; those of Kafka's are counted by its door
 */
public record TransactionCounts(Map<List<String>, LongAdder> ends, Histogram httpNanos) {
  TransactionCounts() {
    this(
        new ConcurrentHashMap<>(Map.of(List.of("committed", "http"), new LongAdder())),
        Histogram.ofNanos());
  }

  void count(String outcome, String protocol) {
    ends.computeIfAbsent(List.of(outcome, protocol), _ -> new LongAdder()).increment();
  }

  void countEnd(TransactionStep step) {
    switch (step) {
      case EndTxn finish -> count(finish.commit() ? "committed" : "aborted", "kafka");
      case ForceAbort abort -> count(abort.timedOut() ? "timed_out" : "fenced", "kafka");
      case InitProducer _ -> count("fenced", "kafka");
      case AddParticipants _ -> {}
    }
  }
}
