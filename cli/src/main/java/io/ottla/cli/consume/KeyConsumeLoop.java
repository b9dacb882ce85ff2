package io.ottla.cli.consume;

import io.ottla.cli.terminal.Retrier;
import io.ottla.client.consumer.ConsumerRecord;
import io.ottla.client.consumer.OttlaReader;
import io.ottla.client.consumer.ReadRequest;
import io.ottla.client.consumer.TopicPage;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Prints the events of one key, in the order in which the server returns them. Not thread-safe. */
final class KeyConsumeLoop {
  private static final Duration LONG_POLL_TIMEOUT = Duration.ofSeconds(10);

  private final OttlaReader reader;
  private final Retrier retrier;
  private final Printer printer;
  private final String from;
  private @Nullable String cursor;

  KeyConsumeLoop(OttlaReader reader, Retrier retrier, Printer printer, String from) {
    this.reader = reader;
    this.retrier = retrier;
    this.printer = printer;
    this.from = from;
  }

  /**
   * Prints the existing events. A key that keeps getting events may never have an empty page, so a
   * forward read also ends at a page that has only later ones.
   *
   * @param endOffsets the exclusive end of the existing events, by partition
   */
  void printExisting(ReadRequest request, Map<Integer, Long> endOffsets)
      throws InterruptedException {
    boolean isFinished = false;
    while (!isFinished && !printer.isDone()) {
      TopicPage page = nextPage(request.withMaxWait(Duration.ZERO));
      List<ConsumerRecord> existing =
          page.records().stream().filter(event -> isBefore(event, endOffsets)).toList();
      print(existing);
      boolean hasOnlyLaterEvents =
          existing.isEmpty() && !page.records().isEmpty() && !page.scanLimitReached();
      isFinished = page.atEnd() || (hasOnlyLaterEvents && !request.newestFirst());
    }
  }

  private static boolean isBefore(ConsumerRecord record, Map<Integer, Long> endOffsets) {
    return record.offset() < endOffsets.getOrDefault(record.partition(), 0L);
  }

  /** Prints existing and new events, until the printer's event limit is reached. */
  void follow(ReadRequest request) throws InterruptedException {
    while (!printer.isDone()) {
      print(nextPage(request.withMaxWait(LONG_POLL_TIMEOUT)).records());
      printer.flush();
    }
  }

  private TopicPage nextPage(ReadRequest request) throws InterruptedException {
    TopicPage page = retrier.call(() -> reader.readTopic(request, from, cursor));
    cursor = page.cursor();
    printer.reportFilterErrors(page);
    return page;
  }

  private void print(List<ConsumerRecord> events) {
    for (int i = 0; i < events.size() && !printer.isDone(); i++) {
      printer.print(events.get(i));
    }
  }
}
