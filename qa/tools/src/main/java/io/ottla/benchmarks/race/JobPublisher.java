package io.ottla.benchmarks.race;

import io.ottla.benchmarks.load.EventSource;
import io.ottla.benchmarks.race.ProducerLoad.Client;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Publishes jobs. A job is a JSON string of 200 bytes, which starts with the time at which it was
 * due. One owner at a time.
 */
final class JobPublisher implements AutoCloseable {
  private static final int STAMP_DIGITS = 16;

  private final List<String> texts = EventSource.random(200 - STAMP_DIGITS, 0, false).values();
  private final AtomicReference<@Nullable Throwable> firstFailure = new AtomicReference<>();
  private final RecordSender sender;
  private int nextText;

  JobPublisher(RecordSender sender) {
    this.sender = sender;
  }

  /** Returns a publisher that uses the system's own client. */
  static JobPublisher open(ComparisonHarness harness, String queue, ProducerLoad load)
      throws IOException, InterruptedException {
    return new JobPublisher(
        harness.system().openSender(queue, load.with(Client.OTTLA), harness.options()));
  }

  /** Publishes a job without waiting for it. The time is on the {@link System#nanoTime} scale. */
  void publish(long dueNanos) {
    nextText = (nextText + 1) % texts.size();
    String value = '"' + HexFormat.of().toHexDigits(dueNanos) + texts.get(nextText).substring(1);
    sender.send(
        value.getBytes(StandardCharsets.UTF_8),
        failure -> firstFailure.compareAndSet(null, failure));
  }

  static long dueNanosOf(String value) {
    return HexFormat.fromHexDigitsToLong(value, 1, 1 + STAMP_DIGITS);
  }

  /** Waits until all jobs are stored. Throws if any has failed. */
  @Override
  public void close() throws IOException {
    sender.close();
    Throwable failure = firstFailure.get();
    if (failure != null) {
      throw new IOException("a job was not acknowledged: " + failure, failure);
    }
  }
}
