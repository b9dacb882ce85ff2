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

/** Writes the outcome of many events, by partition. */
public final class PartitionsJson {
  private PartitionsJson() {}

  /** Writes the outcome of events that are all committed. */
  public static void write(JsonBuffer out, String topic, Progress progress) {
    begin(out, topic, true, progress);
    String comma = "";
    for (Map.Entry<Integer, CommittedRange> partition : progress.partitions().entrySet()) {
      out.raw(comma).raw('"').number(partition.getKey()).raw("\":");
      write(out, partition.getValue());
      comma = ",";
    }
    out.raw("}}");
  }

  /**
   * Writes the outcome of events of which some may have failed. The events of one partition are
   * committed together, or not at all.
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
        case Failed(int partition, ServiceError refusal) -> failed.put(partition, refusal);
      }
    }
    begin(
        out,
        result.topic(),
        failed.isEmpty(),
        new Progress(count, committed, repeated, result.idWindowMs()));
    SortedMap<Integer, Object> all = new TreeMap<>(committed);
    all.putAll(failed);
    String comma = "";
    for (Map.Entry<Integer, Object> partition : all.entrySet()) {
      out.raw(comma).raw('"').number(partition.getKey()).raw("\":");
      switch (partition.getValue()) {
        case ServiceError refusal -> EventJson.writeFailed(out, refusal);
        case CommittedRange extent -> write(out, extent);
        case Object other -> throw new IllegalStateException("neither of both: " + other);
      }
      comma = ",";
    }
    out.raw("}}");
  }

  private static void begin(JsonBuffer out, String topic, boolean committed, Progress progress) {
    out.raw("{\"topic\":").string(topic);
    out.raw(committed ? ",\"committed\":true" : ",\"committed\":false");
    out.raw(",\"count\":").number(progress.count());
    if (progress.idWindowMs().isPresent()) {
      out.raw(",\"repeated\":").number(progress.repeated());
    }
    EventJson.writeIdWindow(out, progress.idWindowMs());
    out.raw(",\"partitions\":{");
  }

  private static void write(JsonBuffer out, CommittedRange extent) {
    out.raw("{\"first\":").number(extent.first());
    out.raw(",\"last\":").number(extent.last());
    out.raw(",\"count\":").number(extent.count()).raw('}');
  }
}
