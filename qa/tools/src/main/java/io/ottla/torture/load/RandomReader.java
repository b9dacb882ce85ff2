package io.ottla.torture.load;

import io.ottla.driver.Api;
import io.ottla.driver.LineStream;
import io.ottla.torture.history.Anomaly;
import io.ottla.torture.history.History;
import io.ottla.torture.history.OffsetContinuityChecker;
import io.ottla.torture.history.PartitionRef;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import tools.jackson.databind.JsonNode;

/**
 * Reads partitions from random offsets without a consumer, either with a single fetch or as a
 * stream. Confined to the thread that runs it.
 */
final class RandomReader implements Runnable {
  private static final Duration OPEN_TIMEOUT = Duration.ofSeconds(20);
  private static final Duration MAX_FOLLOW_TIME = Duration.ofSeconds(3);
  private static final int MAX_EVENTS = 2_000;

  private final WorkloadContext context;
  private final History history;
  private final SplittableRandom random;

  RandomReader(WorkloadContext context, SplittableRandom random) {
    this.context = context;
    this.history = context.history();
    this.random = random;
  }

  static String path(PartitionRef partition, long offset, int maxEvents) {
    return "/events?topic=%s&partition=%d&offset=%d&max_events=%d&max_bytes=4194304"
        .formatted(partition.topic(), partition.partition(), offset, maxEvents);
  }

  @Override
  public void run() {
    try {
      while (!context.isStopped()) {
        PartitionRef partition = context.randomPartition(random);
        if (random.nextInt(3) == 0) {
          follow(partition);
        } else {
          read(partition);
        }
        WorkloadContext.backOff();
        context.awaitNextRequest();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void read(PartitionRef partition) throws InterruptedException {
    try {
      long offset = randomOffset(partition);
      OffsetContinuityChecker continuity =
          new OffsetContinuityChecker("a read", history.findings());
      continuity.seek(partition, offset);
      Api.Reply reply = context.api().get(path(partition, offset, 1 + random.nextInt(MAX_EVENTS)));
      if (reply.status() == 200) {
        for (JsonNode event : reply.body().path("events")) {
          continuity.onEvent(partition, history.recordRead(partition, event, false));
        }
        long nextOffset = reply.body().path("next_offset").asLong(-1);
        if (nextOffset != continuity.nextOffset(partition)) {
          history
              .findings()
              .add(
                  Anomaly.POLL_SKIP_OR_REWIND,
                  "%s: next_offset is %d, expected %d"
                      .formatted(partition, nextOffset, continuity.nextOffset(partition)));
        }
      } else {
        handleError(reply.status(), partition + ":" + offset + " " + reply);
      }
    } catch (IOException e) {
      // The server is down, so there is nothing to verify.
    }
  }

  /** Records an anomaly for a 4xx or 500 status. Other errors are transient. */
  private void handleError(int status, String detail) {
    if (status / 100 == 4 || status == 500) {
      Anomaly kind = status == 410 ? Anomaly.EARLY_RETENTION : Anomaly.UNEXPECTED_RESPONSE;
      history.findings().add(kind, detail);
    }
  }

  private long randomOffset(PartitionRef partition) throws IOException, InterruptedException {
    Api.Reply reply = context.api().get("/topic/" + partition.topic());
    JsonNode metadata = reply.body().path("partition_details").path(partition.partition());
    long endOffset = metadata.path("end_offset").asLong(0);
    return endOffset == 0 ? 0 : random.nextLong(endOffset);
  }

  private void follow(PartitionRef partition) throws InterruptedException {
    try {
      long offset = randomOffset(partition);
      OffsetContinuityChecker continuity =
          new OffsetContinuityChecker("a stream", history.findings());
      continuity.seek(partition, offset);
      String path =
          "/events?topic=%s&partition=%d&offset=%d&follow=true"
              .formatted(partition.topic(), partition.partition(), offset);
      try (LineStream lines =
          LineStream.open(
              context.api().url(), path, Map.of("Accept", "application/x-ndjson"), OPEN_TIMEOUT)) {
        if (lines.status() == 200) {
          follow(partition, lines, continuity);
        } else {
          handleError(lines.status(), path + ": " + lines.status());
        }
      }
    } catch (IOException e) {
      // The server went down during the stream.
    }
  }

  private void follow(PartitionRef partition, LineStream lines, OffsetContinuityChecker continuity)
      throws IOException {
    long deadline = System.nanoTime() + MAX_FOLLOW_TIME.toNanos();
    int remainingLines = MAX_EVENTS;
    while (remainingLines-- > 0 && !context.isStopped()) {
      long remainingNanos = deadline - System.nanoTime();
      Optional<String> line =
          remainingNanos <= 0
              ? Optional.empty()
              : readLine(lines, Duration.ofNanos(remainingNanos));
      if (line.isEmpty()) {
        return;
      }
      if (line.get().isEmpty()) {
        continue; // empty lines are keep-alives
      }
      JsonNode event = Api.parse(line.get());
      if (event.has("offset")) {
        continuity.onEvent(partition, history.recordRead(partition, event, false));
      }
    }
  }

  private static Optional<String> readLine(LineStream lines, Duration timeout) throws IOException {
    try {
      return lines.readLine(timeout);
    } catch (SocketTimeoutException e) {
      return Optional.empty();
    }
  }
}
