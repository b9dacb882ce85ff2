package io.ottla.http.codec;

import io.ottla.http.json.JsonBuffer;
import io.ottla.platform.result.ServiceError;
import io.ottla.service.produce.ProduceEvents.ProduceResult;
import io.ottla.service.produce.ProduceEvents.ProduceResult.EventResult;
import io.ottla.service.produce.ProduceEvents.ProduceResult.EventResult.Committed;
import io.ottla.service.produce.ProduceEvents.ProduceResult.EventResult.Failed;
import io.ottla.service.produce.ProduceStream.CommittedRange;
import io.ottla.service.produce.ProduceStream.Progress;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/** Writes a produce result as JSON, aggregated by partition. */
public final class PartitionsJson {
  private PartitionsJson() {}

  /**
   * Writes the result of a request whose events were all committed.
   *
   * @param moreFields are written after the partitions
   */
  public static void write(
      JsonBuffer out,
      String cluster,
      String topic,
      Progress progress,
      Map<String, Object> moreFields) {
    writeSummary(out, cluster, topic, true, progress);
    String separator = "";
    for (Map.Entry<Integer, CommittedRange> partition : progress.partitions().entrySet()) {
      out.raw(separator).raw('"').number(partition.getKey()).raw("\":");
      write(out, partition.getValue());
      separator = ",";
    }
    out.raw('}');
    moreFields.forEach((name, value) -> out.raw(',').string(name).raw(':').value(value));
    out.raw('}');
  }

  /**
   * Writes a result that may include failures. The events of one partition are committed
   * atomically.
   */
  public static void write(JsonBuffer out, ProduceResult result) {
    SortedMap<Integer, CommittedRange> committed = new TreeMap<>();
    SortedMap<Integer, ServiceError> failed = new TreeMap<>();
    long count = 0;
    long repeated = 0;
    for (EventResult event : result.events()) {
      switch (event) {
        case Committed(int partition, long offset, long _, boolean isRepeated) -> {
          count++;
          repeated += isRepeated ? 1 : 0;
          committed.put(
              partition, committed.getOrDefault(partition, CommittedRange.EMPTY).including(offset));
        }
        case Failed(int partition, ServiceError error) -> failed.put(partition, error);
      }
    }
    writeSummary(
        out,
        result.cluster(),
        result.topic(),
        failed.isEmpty(),
        new Progress(count, committed, repeated, result.idWindowMs()));
    SortedMap<Integer, Object> results = new TreeMap<>(committed);
    results.putAll(failed);
    String separator = "";
    for (Map.Entry<Integer, Object> partition : results.entrySet()) {
      out.raw(separator).raw('"').number(partition.getKey()).raw("\":");
      switch (partition.getValue()) {
        case ServiceError error -> EventJson.writeFailed(out, error);
        case CommittedRange range -> write(out, range);
        case Object other ->
            throw new IllegalStateException("unexpected partition result: " + other);
      }
      separator = ",";
    }
    out.raw("}}");
  }

  private static void writeSummary(
      JsonBuffer out, String cluster, String topic, boolean committed, Progress progress) {
    EventJson.writeDestination(out, cluster, topic);
    out.raw(committed ? ",\"committed\":true" : ",\"committed\":false");
    out.raw(",\"count\":").number(progress.count());
    if (progress.idWindowMs().isPresent()) {
      out.raw(",\"repeated_count\":").number(progress.repeated());
    }
    EventJson.writeIdWindow(out, progress.idWindowMs());
    out.raw(",\"partitions\":{");
  }

  private static void write(JsonBuffer out, CommittedRange range) {
    out.raw("{\"first_offset\":").number(range.first());
    out.raw(",\"last_offset\":").number(range.last());
    out.raw(",\"count\":").number(range.count()).raw('}');
  }
}
