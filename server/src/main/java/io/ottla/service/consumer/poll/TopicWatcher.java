package io.ottla.service.consumer.poll;

import io.ottla.cluster.api.LeaderCallException;
import io.ottla.cluster.api.PartitionWaiters.Waiter;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicResolver;
import io.ottla.cluster.api.TopicsSnapshot;
import io.ottla.cluster.api.ValueDecoder;
import io.ottla.content.filter.EventContent;
import io.ottla.content.filter.FilterIndex;
import io.ottla.content.filter.FilterThrottle;
import io.ottla.content.filter.ReadFilter;
import io.ottla.platform.memory.MemoryPool;
import io.ottla.platform.memory.MemoryReservation;
import io.ottla.platform.result.ServiceException;
import io.ottla.service.fetch.reader.BatchReader;
import io.ottla.service.fetch.reader.BatchReader.RecordRead;
import io.ottla.service.fetch.reader.DecodedBatch;
import io.ottla.service.fetch.reader.DecodedBatch.RecordRun;
import io.ottla.service.fetch.reader.ReadLimits;
import io.ottla.service.fetch.reader.RecordCollector;
import io.ottla.state.group.model.TopicPartition;
import io.ottla.state.metadata.Topic;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.partition.PartitionReader;
import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.record.StoredRecord;
import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;

/**
 * Tails a topic on behalf of all its filtered readers on this node. It looks each event up in an
 * index of their filters, and wakes only the candidates. The cost of an event thus does not depend
 * on the number of readers that it is not for.
 *
 * <p>Invariants: a subscriber is never told to skip an event that its filter matches, and it is
 * woken for every such event that the watcher reads after the subscription. The watcher evaluates
 * no filter and returns no event.
 *
 * <p>It stops when its last subscriber leaves, when the topic is deleted or gets more partitions,
 * and when a position is out of range or corrupt. It then wakes all subscribers, which handle the
 * cause themselves and subscribe to a new watcher.
 *
 * <p>Thread-safe. Reads on its own virtual thread.
 */
final class TopicWatcher {
  private static final int MAX_READ_BYTES = 256 * 1024;
  private static final Duration RETRY_BACKOFF = Duration.ofMillis(250);
  private static final Duration MAX_WAIT = Duration.ofSeconds(10);

  /** For the batches and records that all watchers hold while they wait for a processor. */
  private static final MemoryPool MEMORY = new MemoryPool(Runtime.getRuntime().maxMemory() / 32);

  private final ServingCluster cluster;
  private final TopicResolver resolver;
  private final Topic topic;
  private final BatchReader batchReader;
  private final Waiter waiter;
  private final long createdNanos = System.nanoTime();
  private final AtomicBoolean started = new AtomicBoolean();

  /** Guards the following fields and the arrays of all subscribers. */
  private final Object lock = new Object();

  private final FilterIndex<Subscriber> index = new FilterIndex<>();
  private final Set<Subscriber> subscribers = new HashSet<>();

  /** The next offset to look up in each partition. Only the watcher's thread writes it. */
  private final long[] nextOffsets;

  private volatile boolean stopped;

  /**
   * One reader. For each partition, it has the last batch that contained a candidate:
   *
   * <pre>{@code
   * unknown | no candidates | that batch | no candidates | not read yet
   *      gapStart       batchStart    batchEnd       nextOffset
   * }</pre>
   */
  final class Subscriber implements AutoCloseable {
    private final Waiter reader;
    private final long[] gapStarts = nextOffsets.clone();
    private final long[] batchStarts = nextOffsets.clone();
    private final long[] batchEnds = nextOffsets.clone();

    private Subscriber(Waiter reader) {
      this.reader = reader;
    }

    /** Tracks entire batches, because {@link BatchReader} caches them by their base offset. */
    private void addCandidate(int partition, DecodedBatch batch) {
      if (batch.nextOffset() > batchEnds[partition]) {
        gapStarts[partition] = batchEnds[partition];
        batchStarts[partition] = batch.baseOffset();
        batchEnds[partition] = batch.nextOffset();
      }
    }

    /** Returns the given positions, advanced past the events that are known not to match. */
    long[] skipNonCandidates(long[] offsets) {
      long[] advanced = offsets.clone();
      synchronized (lock) {
        for (int partition = 0; partition < offsets.length; partition++) {
          long offset = offsets[partition];
          if (offset >= batchEnds[partition]) {
            advanced[partition] = Math.max(offset, nextOffsets[partition]);
          } else if (offset >= gapStarts[partition]) {
            advanced[partition] = Math.max(offset, batchStarts[partition]);
          }
        }
      }
      return advanced;
    }

    /** Returns whether a reader at these positions has nothing to read until it is woken. */
    boolean hasReadAllCandidates(long[] offsets) {
      synchronized (lock) {
        return IntStream.range(0, offsets.length)
            .allMatch(partition -> offsets[partition] >= batchEnds[partition]);
      }
    }

    /** Returns false once the watcher has stopped. */
    boolean isActive() {
      return !stopped;
    }

    @Override
    public void close() {
      synchronized (lock) {
        index.remove(this);
        subscribers.remove(this);
        if (!subscribers.isEmpty()) {
          return;
        }
        stopped = true;
      }
      waiter.wake();
    }
  }

  TopicWatcher(
      TopicResolver resolver,
      ServingCluster cluster,
      Topic topic,
      long[] startOffsets,
      BatchReader batchReader) {
    this.resolver = resolver;
    this.cluster = cluster;
    this.topic = topic;
    this.nextOffsets = startOffsets.clone();
    this.batchReader = batchReader;
    this.waiter =
        cluster
            .waiters()
            .register(
                IntStream.range(0, startOffsets.length)
                    .mapToObj(partition -> new PartitionId(topic.id(), partition))
                    .toList());
  }

  /** Adds a reader, or returns empty if the watcher has stopped. */
  Optional<Subscriber> subscribe(ReadFilter filter, Waiter reader) {
    synchronized (lock) {
      if (stopped) {
        return Optional.empty();
      }
      var subscriber = new Subscriber(reader);
      index.put(subscriber, filter);
      subscribers.add(subscriber);
      return Optional.of(subscriber);
    }
  }

  /** Starts the thread on the first call. It runs {@code onStopped} before it ends. */
  void ensureStarted(Runnable onStopped) {
    if (started.compareAndSet(false, true)) {
      Thread.ofVirtual().name("topic-watcher").start(() -> run(onStopped));
    }
  }

  private void run(Runnable onStopped) {
    try (waiter) {
      while (!stopped && isTopicUnchanged()) {
        long waitNanos = Long.MAX_VALUE;
        for (int partition = 0; partition < nextOffsets.length; partition++) {
          waitNanos = Math.min(waitNanos, read(partition).toNanos());
        }
        waiter.await(waitNanos);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // The server is stopping.
    } catch (ServiceException _) {
      // The cluster has been removed, which the subscribers find out themselves.
    } finally {
      stop();
      onStopped.run();
    }
  }

  private boolean isTopicUnchanged() {
    return resolver.serves(cluster)
        && cluster.view().topic(topic.id()).map(Topic::partitions).orElse(0) == nextOffsets.length;
  }

  /** Reads the next batches of a partition, and returns how long to wait before the next read. */
  private Duration read(int partition) {
    Optional<PartitionReader> leader =
        TopicsSnapshot.dataGroup(cluster, new TopicPartition(topic.id(), partition))
            .flatMap(group -> group.leaderReader(createdNanos));
    if (leader.isEmpty()) {
      return RETRY_BACKOFF;
    }
    long offset = nextOffsets[partition];
    try (var memory = new MemoryReservation(MEMORY)) {
      var collector =
          new RecordCollector(
              cluster,
              new ReadLimits(Integer.MAX_VALUE, MAX_READ_BYTES, Duration.ZERO, memory)
                  .withRaw(true));
      RecordRead read =
          batchReader.readUncounted(
              leader.get(), cluster.historyId(), topic.id(), partition, offset, collector);
      if (read instanceof RecordRead.Records records) {
        if (records.nextOffset() == offset) {
          return collector.error().isPresent() ? RETRY_BACKOFF : MAX_WAIT;
        }
        wakeCandidates(partition, records);
        return Duration.ZERO;
      }
      if (read instanceof RecordRead.OutOfRange) {
        stop();
      }
    } catch (CorruptBatchException e) {
      stop();
    } catch (IOException e) {
      // The leader is unavailable.
    }
    return RETRY_BACKOFF;
  }

  /** Advances past the records, and wakes the subscribers that have a candidate among them. */
  private void wakeCandidates(int partition, RecordRead.Records records)
      throws LeaderCallException {
    Set<Subscriber> toWake = new HashSet<>();
    var throttle = new FilterThrottle();
    var decoder = new ValueDecoder(cluster, throttle);
    try {
      for (RecordRun run : records.runs()) {
        for (StoredRecord record : run.records()) {
          throttle.beforeEvaluating(RecordCollector.sizeBytes(record));
          toWake.addAll(
              decoder.decodeForFilter(
                  record,
                  /* needsKey= */ true,
                  /* needsValue= */ true,
                  decoded -> lookUp(partition, run.batch(), decoded)));
        }
      }
      synchronized (lock) {
        nextOffsets[partition] = records.nextOffset();
      }
    } finally {
      throttle.release();
      toWake.forEach(subscriber -> subscriber.reader.wake());
    }
  }

  private Set<Subscriber> lookUp(int partition, DecodedBatch batch, StoredRecord record) {
    synchronized (lock) {
      Set<Subscriber> candidates = index.candidates(new EventContent(topic.name(), record));
      candidates.forEach(subscriber -> subscriber.addCandidate(partition, batch));
      nextOffsets[partition] = record.offset() + 1;
      return candidates;
    }
  }

  private void stop() {
    List<Subscriber> toWake;
    synchronized (lock) {
      stopped = true;
      toWake = List.copyOf(subscribers);
    }
    toWake.forEach(subscriber -> subscriber.reader.wake());
  }
}
