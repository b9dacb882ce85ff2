package io.ottla.torture.load;

import io.ottla.driver.Api;
import io.ottla.torture.history.Anomaly;
import io.ottla.torture.history.History;
import io.ottla.torture.history.OffsetContinuityChecker;
import io.ottla.torture.history.PartitionRef;
import java.io.IOException;
import java.time.Duration;
import tools.jackson.databind.JsonNode;

/** Reads all events after the server has recovered from all faults. Not thread-safe. */
public final class FinalReader {
  private static final int MAX_EVENTS = 20_000;

  private final Api api;
  private final History history;
  private final Duration retryTimeout;

  /**
   * Creates a reader.
   *
   * @param retryTimeout how long to retry a rejected request before recording an anomaly
   */
  public FinalReader(Api api, History history, Duration retryTimeout) {
    this.api = api;
    this.history = history;
    this.retryTimeout = retryTimeout;
  }

  /**
   * Reads a partition from its start offset to its end offset, and records the events and the
   * offset reached in the history.
   */
  public void read(PartitionRef partition) throws IOException, InterruptedException {
    JsonNode metadata = describePartition(partition);
    if (metadata.isMissingNode()) {
      history.findings().add(Anomaly.NOT_RECOVERED, partition + " is missing");
      return;
    }
    long startOffset = metadata.path("start_offset").asLong();
    long endOffset = metadata.path("end_offset").asLong();
    history.recordStartOffset(partition, startOffset);
    OffsetContinuityChecker continuity =
        new OffsetContinuityChecker("the final reader", history.findings());
    continuity.seek(partition, startOffset);
    long offset = startOffset;
    while (offset < endOffset) {
      JsonNode response = fetch(partition, offset);
      if (response.isMissingNode()) {
        break;
      }
      for (JsonNode event : response.path("events")) {
        continuity.onEvent(partition, history.recordRead(partition, event, true));
      }
      long nextOffset = response.path("next_offset").asLong();
      if (nextOffset <= offset || nextOffset != continuity.nextOffset(partition)) {
        history
            .findings()
            .add(
                Anomaly.GAP,
                "%s: events are missing between offsets %d and %d"
                    .formatted(partition, offset, nextOffset));
      }
      if (nextOffset <= offset) {
        break;
      }
      continuity.seek(partition, nextOffset);
      offset = nextOffset;
    }
    history.recordFinalEndOffset(partition, offset);
  }

  private JsonNode describePartition(PartitionRef partition)
      throws IOException, InterruptedException {
    Api.Reply reply = getWithRetry("/topic/" + partition.topic());
    return reply.body().path("partition_details").path(partition.partition());
  }

  private JsonNode fetch(PartitionRef partition, long offset)
      throws IOException, InterruptedException {
    Api.Reply reply = getWithRetry(RandomReader.path(partition, offset, MAX_EVENTS));
    return reply.status() == 200 ? reply.body() : reply.body().path("nothing");
  }

  private Api.Reply getWithRetry(String path) throws IOException, InterruptedException {
    long deadline = System.nanoTime() + retryTimeout.toNanos();
    while (true) {
      Api.Reply reply = api.get(path);
      if (reply.status() == 200) {
        return reply;
      }
      if (System.nanoTime() > deadline) {
        history.findings().add(Anomaly.NOT_RECOVERED, path + ": " + reply);
        return reply;
      }
      WorkloadContext.backOff();
    }
  }
}
