package io.ottla.torture.history;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.LongAdder;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Records what the clients of a run sent, which outcomes they received, and what they read.
 * Inconsistencies are reported immediately; {@link #verify} detects missing events after the final
 * read. Uses about 25 bytes per event. Thread-safe.
 */
public final class History {
  private final Findings findings;
  private final EventContent content;
  private final List<ProcessLog> processes = new CopyOnWriteArrayList<>();
  private final Map<PartitionRef, PartitionOrder> orders = new ConcurrentHashMap<>();
  private final Map<PartitionRef, Long> finalEndOffsets = new ConcurrentHashMap<>();

  /** The number of partitions seen so far, used to number them. Guarded by {@code this}. */
  private int partitionCount;

  private final LongAdder acked = new LongAdder();
  private final LongAdder reads = new LongAdder();

  /** Creates an empty history. Event contents are derived from the seed. */
  public History(long seed, Findings findings) {
    this.content = new EventContent(seed);
    this.findings = findings;
  }

  public Findings findings() {
    return findings;
  }

  /** Registers a logical client process and returns its number. */
  public synchronized int newProcess() {
    processes.add(new ProcessLog());
    return processes.size() - 1;
  }

  /** Allocates an event for the process and returns its id. Its outcome is initially unknown. */
  public long newEvent(int process) {
    return EventId.of(process, processes.get(process).add());
  }

  /** Returns the event in the format of a publish request, without topic and partition. */
  public ObjectNode event(long id) {
    return content.event(id);
  }

  /**
   * Records that an event was acknowledged.
   *
   * @param offset the event's offset, or -1 if the response does not determine it
   */
  public void recordAck(long id, PartitionRef partition, long offset) {
    PartitionOrder order = order(partition);
    ProcessLog log = log(id);
    int event = EventId.index(id);
    if (log.state(event) != ProcessLog.ACKED) {
      acked.increment();
    }
    if (!log.ack(event, order.number(), offset)) {
      findings.add(
          Anomaly.INCONSISTENT_OFFSET,
          "%s was acked at %s:%d but previously observed at %s"
              .formatted(EventId.format(id), partition, offset, describePosition(log, event)));
    }
    if (offset >= 0) {
      recordOffset(order, offset, id);
    }
  }

  /** Records that a publish definitely failed, including all earlier attempts. */
  public void recordFailure(long id) {
    log(id).fail(EventId.index(id));
  }

  /** Returns whether all attempts to publish an event definitely failed. */
  public boolean hasFailed(long id) {
    return log(id).state(EventId.index(id)) == ProcessLog.FAILED;
  }

  /** Records that an event is being retried. If it had failed, its outcome is unknown again. */
  public void recordRetry(long id) {
    log(id).retry(EventId.index(id));
  }

  /**
   * Records and verifies an event that was read.
   *
   * @param finalRead whether this is the final read, after recovery from all faults
   * @return the event's offset
   */
  public long recordRead(PartitionRef partition, JsonNode event, boolean finalRead) {
    reads.increment();
    long offset = event.path("offset").asLong(-1);
    OptionalLong parsed = EventId.parse(event.path("value").path("id").asString(""));
    if (parsed.isEmpty() || !wasSent(parsed.getAsLong())) {
      Anomaly kind = parsed.isEmpty() ? Anomaly.CORRUPT : Anomaly.PHANTOM;
      findings.add(kind, "%s:%d holds %s".formatted(partition, offset, event));
      return offset;
    }
    long id = parsed.getAsLong();
    Optional<String> mismatch = content.describeMismatch(id, event);
    if (mismatch.isPresent()) {
      findings.add(
          Anomaly.CORRUPT,
          "%s at %s:%d has %s".formatted(EventId.format(id), partition, offset, mismatch.get()));
    }
    PartitionOrder order = order(partition);
    recordOffset(order, offset, id);
    checkPosition(order, id, offset, finalRead);
    return offset;
  }

  private void checkPosition(PartitionOrder order, long id, long offset, boolean finalRead) {
    ProcessLog log = log(id);
    int event = EventId.index(id);
    ProcessLog.ReadResult result = log.recordRead(event, order.number(), offset, finalRead);
    if (result != ProcessLog.ReadResult.CONSISTENT) {
      Anomaly kind =
          result == ProcessLog.ReadResult.DUPLICATE
              ? Anomaly.DUPLICATE
              : Anomaly.INCONSISTENT_OFFSET;
      findings.add(
          kind,
          "%s is at both %s:%d and %s"
              .formatted(
                  EventId.format(id), order.partition(), offset, describePosition(log, event)));
    }
  }

  private void recordOffset(PartitionOrder order, long offset, long id) {
    long existingId = order.putIfAbsent(offset, id);
    if (existingId != id) {
      findings.add(
          Anomaly.INCONSISTENT_OFFSET,
          "%s:%d holds %s but previously held %s"
              .formatted(
                  order.partition(), offset, EventId.format(id), EventId.format(existingId)));
    }
  }

  /**
   * Records the start offset of a partition. Any change is an anomaly, because no event is old
   * enough for retention to delete it.
   */
  public void recordStartOffset(PartitionRef partition, long startOffset) {
    long previous = order(partition).advanceStartOffset(startOffset);
    if (startOffset < previous) {
      findings.add(
          Anomaly.EARLY_RETENTION,
          "the start offset of %s moved back from %d to %d"
              .formatted(partition, previous, startOffset));
    } else if (startOffset > previous) {
      findings.add(
          Anomaly.EARLY_RETENTION,
          "%s starts at offset %d, but no event has expired".formatted(partition, startOffset));
    }
  }

  /** Records the offset, exclusive, up to which the final read covered the partition. */
  public void recordFinalEndOffset(PartitionRef partition, long endOffset) {
    finalEndOffsets.put(partition, endOffset);
  }

  /**
   * Reports events that were acknowledged or read but are missing from the final read, and events
   * that were read although their publish failed.
   */
  public void verify() {
    Map<Integer, PartitionRef> partitions = new TreeMap<>();
    orders.values().forEach(order -> partitions.put(order.number(), order.partition()));
    for (int process = 0; process < processes.size(); process++) {
      ProcessLog log = processes.get(process);
      for (int event = 0; event < log.count(); event++) {
        verify(log, event, EventId.of(process, event), partitions);
      }
    }
  }

  private void verify(ProcessLog log, int event, long id, Map<Integer, PartitionRef> partitions) {
    if (log.state(event) == ProcessLog.FAILED && log.isSeen(event)) {
      findings.add(
          Anomaly.ABORTED_READ,
          "%s definitely failed but was read at %s"
              .formatted(EventId.format(id), describePosition(log, event)));
    }
    boolean mustExist = log.state(event) == ProcessLog.ACKED || log.isSeen(event);
    if (mustExist && !log.isSeenInFinalRead(event)) {
      PartitionRef partition = partitions.get(log.partition(event));
      long end = partition == null ? -1 : finalEndOffsets.getOrDefault(partition, 0L);
      Anomaly kind = log.offset(event) < end ? Anomaly.LOST_WRITE : Anomaly.UNSEEN;
      findings.add(
          kind,
          "%s is missing at %s; the partition was read up to %d"
              .formatted(EventId.format(id), describePosition(log, event), end));
    }
  }

  private String describePosition(ProcessLog log, int event) {
    int number = log.partition(event);
    return orders.values().stream()
            .filter(order -> order.number() == number)
            .map(order -> order.partition().toString())
            .findFirst()
            .orElse("unknown partition")
        + ":"
        + log.offset(event);
  }

  private boolean wasSent(long id) {
    int process = EventId.process(id);
    return process < processes.size() && EventId.index(id) < processes.get(process).count();
  }

  private ProcessLog log(long id) {
    return processes.get(EventId.process(id));
  }

  private PartitionOrder order(PartitionRef partition) {
    PartitionOrder order = orders.get(partition);
    if (order != null) {
      return order;
    }
    synchronized (this) {
      return orders.computeIfAbsent(partition, name -> new PartitionOrder(name, partitionCount++));
    }
  }

  public long ackedCount() {
    return acked.sum();
  }

  /** Returns the number of events whose publish definitely failed. */
  public long failedCount() {
    return count(ProcessLog.FAILED);
  }

  /** Returns the number of events that may or may not have been appended. */
  public long unknownCount() {
    return count(ProcessLog.UNKNOWN);
  }

  private long count(byte state) {
    return processes.stream().mapToLong(log -> log.count(state)).sum();
  }

  public long readCount() {
    return reads.sum();
  }
}
