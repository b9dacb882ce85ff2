package io.ottla.cli.consume;

import io.ottla.client.consumer.ConsumerRecord;
import io.ottla.client.consumer.ReadRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import org.jspecify.annotations.Nullable;

/**
 * Consumes and prints partitions without a consumer group. Existing events are merged by timestamp.
 * With {@code --follow}, new events are then printed in arrival order. Order within a partition is
 * always preserved.
 */
final class TopicConsumeLoop {
  private static final Duration LONG_POLL_TIMEOUT = Duration.ofSeconds(10);
  private static final int MAX_QUEUED_RESULTS = 4;

  private final ReadRequest request;
  private final Printer printer;

  /**
   * A partition to consume.
   *
   * @param endOffset exclusive end of the existing events
   */
  record Source(int partition, PartitionSource events, long endOffset) {}

  /**
   * The output of a partition's fetch thread: events, or the failure that terminated the thread.
   */
  private record FetchResult(List<ConsumerRecord> events, @Nullable RuntimeException failure) {}

  TopicConsumeLoop(ReadRequest request, Printer printer) {
    this.request = request;
    this.printer = printer;
  }

  /** Prints the existing events, merged by timestamp. Ties go to the lowest partition. */
  void printExisting(List<Source> sources) throws InterruptedException {
    PriorityQueue<Source> mergeQueue =
        new PriorityQueue<>(
            Comparator.<Source>comparingLong(source -> source.events().current().timestamp())
                .thenComparingInt(Source::partition));
    for (Source source : sources) {
      advanceAndEnqueue(mergeQueue, source);
    }
    while (!mergeQueue.isEmpty() && !printer.isDone()) {
      Source earliest = mergeQueue.remove();
      printer.print(earliest.events().current());
      advanceAndEnqueue(mergeQueue, earliest);
    }
  }

  private void advanceAndEnqueue(PriorityQueue<Source> mergeQueue, Source source)
      throws InterruptedException {
    if (!printer.isDone() && source.events().advance(request, source.endOffset())) {
      mergeQueue.add(source);
    }
  }

  /** Prints new events as they arrive, until the printer's event limit is reached. */
  void follow(List<Source> sources) throws InterruptedException {
    printer.flush();
    BlockingQueue<FetchResult> results = new ArrayBlockingQueue<>(MAX_QUEUED_RESULTS);
    List<Thread> threads = new ArrayList<>();
    for (Source source : sources) {
      threads.add(
          Thread.ofVirtual()
              .name("partition-" + source.partition())
              .start(() -> runFetchLoop(source, results)));
    }
    try {
      while (!printer.isDone()) {
        FetchResult result = results.take();
        if (result.failure() != null) {
          throw result.failure();
        }
        print(result.events());
      }
    } finally {
      threads.forEach(Thread::interrupt);
    }
  }

  private void print(List<ConsumerRecord> events) {
    for (ConsumerRecord event : events) {
      if (printer.isDone()) {
        break;
      }
      printer.print(event);
    }
    printer.flush();
  }

  private void runFetchLoop(Source source, BlockingQueue<FetchResult> results) {
    ReadRequest longPoll = request.withMaxWait(LONG_POLL_TIMEOUT);
    try {
      results.put(new FetchResult(source.events().remaining(), null));
      while (true) {
        List<ConsumerRecord> events = source.events().follow(longPoll, source.endOffset());
        if (!events.isEmpty()) {
          results.put(new FetchResult(events, null));
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (RuntimeException e) {
      enqueueFailure(results, e);
    }
  }

  private static void enqueueFailure(BlockingQueue<FetchResult> results, RuntimeException failure) {
    try {
      results.put(new FetchResult(List.of(), failure));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
