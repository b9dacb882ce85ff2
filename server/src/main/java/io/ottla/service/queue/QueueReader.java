package io.ottla.service.queue;

import io.ottla.cluster.api.QueueQuery;
import io.ottla.platform.metrics.TopicTraffic;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.fetch.reader.DecodedBatch;
import io.ottla.service.fetch.reader.ReadLimits;
import io.ottla.service.fetch.reader.RecentBatches;
import io.ottla.service.fetch.reader.RecordCollector;
import io.ottla.state.queue.DeliveryRange;
import io.ottla.state.queue.QueueCommand.Ack;
import io.ottla.state.queue.QueueCommand.AckType;
import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.record.StoredRecord;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Reads the events that a queue's state names by their offsets. Thread-safe. */
public final class QueueReader {
  private static final String DAMAGED = "the event is damaged on all replicas that could be asked";

  private final RecentBatches batches = new RecentBatches();
  private final TopicTraffic traffic;

  public QueueReader(TopicTraffic traffic) {
    this.traffic = traffic;
  }

  /**
   * Reads what a lease was given. What does not fit goes back uncounted. A damaged event becomes a
   * dead letter, since a replica that is away may still have it.
   */
  ServiceResult<List<QueueEvent>> given(
      QueuePartition partition, List<DeliveryRange> runs, ReadLimits limits) {
    RunReading reading = new RunReading(limits);
    runs.forEach(run -> reading.read(partition, run));
    if (!reading.unread.isEmpty()) {
      var _ = partition.ack(reading.unread); // if this fails, they come again when the lease ends
    }
    traffic.add(partition.topic().id(), reading.events.size(), reading.collector.takenBytes());
    return reading.answer();
  }

  /**
   * Returns dead letters in the order of the queue's partitions. Those that cannot be read are left
   * out.
   *
   * @param from the index of the first partition
   * @param offset the first offset in that partition
   */
  public ServiceResult<List<QueueEvent>> dead(
      ServedQueue queue, int from, long offset, ReadLimits limits) {
    RunReading reading = new RunReading(limits);
    for (int i = from; i < queue.partitions().size() && reading.stop == null; i++) {
      QueuePartition partition = queue.partitions().get(i);
      long first = i == from ? offset : 0;
      Optional<List<DeliveryRange>> runs = partition.look(new QueueQuery.DeadLettersFrom(first));
      if (runs.isEmpty()) {
        return ServiceResult.rejected(partition.unavailable());
      }
      runs.get().forEach(run -> reading.read(partition, run));
    }
    return reading.answer();
  }

  /** The events of one answer. One owner. */
  private final class RunReading {
    final RecordCollector collector;
    final List<QueueEvent> events = new ArrayList<>();
    final List<Ack> unread = new ArrayList<>();

    /** Set when no more is read. It is the answer only if there is no event at all. */
    @Nullable ServiceError stop;

    RunReading(ReadLimits limits) {
      collector = new RecordCollector(limits.maxEvents(), limits.maxBytes(), limits.memory());
    }

    void read(QueuePartition partition, DeliveryRange run) {
      long offset = run.first();
      while (offset < run.end() && stop == null) {
        try {
          offset = readBatch(partition, run, offset);
        } catch (CorruptBatchException e) {
          unread.add(new Ack(AckType.REJECT, run.lease(), offset, offset + 1, 0, DAMAGED));
          offset++;
        } catch (IOException e) {
          stop = partition.unavailable();
        }
      }
      if (offset < run.end()) {
        unread.add(new Ack(AckType.UNDO, run.lease(), offset, run.end()));
      }
    }

    /** Reads neighbouring events of one batch, or skips a missing one. Returns the next offset. */
    private long readBatch(QueuePartition partition, DeliveryRange run, long first)
        throws IOException {
      DecodedBatch batch = batches.at(partition.reader(first), partition.id(), first);
      List<StoredRecord> records = batch == null ? List.of() : batch.records();
      long offset = first;
      int index = batch == null ? 0 : batch.indexOf(first);
      while (offset < run.end()
          && index < records.size()
          && records.get(index).offset() == offset) {
        if (!collector.fits(records.get(index))) {
          stop = RecordCollector.noMemory();
          return offset;
        }
        events.add(new QueueEvent(partition, records.get(index++), run));
        offset++;
      }
      if (offset == first) {
        unread.add(new Ack(AckType.SKIP, run.lease(), first, ++offset));
      }
      return offset;
    }

    ServiceResult<List<QueueEvent>> answer() {
      return events.isEmpty() && stop != null
          ? ServiceResult.rejected(stop)
          : ServiceResult.ok(events);
    }
  }
}
