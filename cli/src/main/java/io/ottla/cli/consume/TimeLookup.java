package io.ottla.cli.consume;

import io.ottla.client.consumer.OttlaReader;
import io.ottla.client.consumer.PartitionPage;
import io.ottla.client.consumer.ReadRequest;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** Looks up offsets by timestamp in a topic's partitions. Thread-safe. */
public record TimeLookup(OttlaReader reader, @Nullable String cluster, String topic) {
  /**
   * Returns the offset of the first event at or after the timestamp, or the partition's end offset
   * if there is none. Blocks for one request.
   *
   * @param timestampMs timestamp in epoch milliseconds
   */
  public long offsetAt(int partition, long timestampMs) {
    ReadRequest request = new ReadRequest(cluster, topic, 1, 1, Duration.ZERO);
    PartitionPage page = reader.read(request, partition, Long.toString(timestampMs));
    return page.records().isEmpty() ? page.nextOffset() : page.records().getFirst().offset();
  }
}
