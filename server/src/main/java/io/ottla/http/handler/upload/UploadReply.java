package io.ottla.http.handler.upload;

import io.ottla.http.codec.PartitionsJson;
import io.ottla.http.json.JsonBuffer;
import io.ottla.http.problem.Problem;
import io.ottla.http.wire.response.Reply;
import io.ottla.platform.result.Appended;
import io.ottla.service.produce.ProduceStream.CommittedRange;
import io.ottla.service.produce.ProduceStream.Progress;
import java.util.LinkedHashMap;
import java.util.Map;

/** Makes the answers to events that were appended piece by piece. */
final class UploadReply {
  private UploadReply() {}

  /** Returns the answer if all events are committed. */
  static Reply committed(String topic, Progress progress) {
    JsonBuffer out = new JsonBuffer(256);
    PartitionsJson.write(out, topic, progress);
    return Reply.json(201, out);
  }

  /**
   * Returns the answer if not all events are committed. The answer says which events are.
   *
   * @param problem the reason; its {@code appended} is about the other events
   */
  static Reply failed(Problem problem, Progress progress) {
    Map<String, Object> partitions = new LinkedHashMap<>();
    progress
        .partitions()
        .forEach((partition, extent) -> partitions.put(partition.toString(), members(extent)));
    return Reply.problem(
        problem
            .with("count", progress.count())
            .with("partitions", partitions)
            .withAppendedUnlessSaid(Appended.NO));
  }

  private static Map<String, Object> members(CommittedRange extent) {
    Map<String, Object> members = new LinkedHashMap<>();
    members.put("first", extent.first());
    members.put("last", extent.last());
    members.put("count", extent.count());
    return members;
  }
}
