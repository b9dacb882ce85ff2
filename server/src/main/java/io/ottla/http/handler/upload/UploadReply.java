package io.ottla.http.handler.upload;

import io.ottla.http.codec.PartitionsJson;
import io.ottla.http.json.JsonBuffer;
import io.ottla.http.problem.Problem;
import io.ottla.http.wire.response.Reply;
import io.ottla.platform.result.ServiceError;
import io.ottla.service.produce.ProduceStream;
import io.ottla.service.produce.ProduceStream.CommittedRange;
import io.ottla.service.produce.ProduceStream.Progress;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/** Builds the responses to uploads, which are committed in chunks. */
final class UploadReply {
  private UploadReply() {}

  /**
   * Returns the response for an upload whose valid events were all committed. If it had only
   * invalid ones, the mistake is probably in its URL, so it fails.
   */
  static Reply committed(String topic, ProduceStream stream, SkippedLines skipped) {
    Optional<ServiceError> error = skipped.firstError();
    if (error.isPresent() && stream.progress().count() == 0) {
      return failed(error.get(), stream.progress(), skipped);
    }
    JsonBuffer out = new JsonBuffer(256);
    PartitionsJson.write(out, stream.cluster(), topic, stream.progress(), skipped.toFields());
    return Reply.json(201, out);
  }

  /**
   * Returns the error response for a failed upload, including the offsets of the events that were
   * committed.
   *
   * @param error the error of the remaining events
   */
  static Reply failed(ServiceError error, Progress progress, SkippedLines skipped) {
    Map<String, Object> partitions = new LinkedHashMap<>();
    progress
        .partitions()
        .forEach((partition, range) -> partitions.put(partition.toString(), toFields(range)));
    Problem whole = Problem.of(progress.count() > 0 ? error.possiblyAppended() : error);
    for (Map.Entry<String, Object> field : skipped.toFields().entrySet()) {
      whole = whole.with(field.getKey(), field.getValue());
    }
    return Reply.problem(
        whole
            .with("count", progress.count())
            .with("partitions", partitions)
            .withDefaultMayBeAppended(false));
  }

  private static Map<String, Object> toFields(CommittedRange range) {
    Map<String, Object> fields = new LinkedHashMap<>();
    fields.put("first_offset", range.first());
    fields.put("last_offset", range.last());
    fields.put("count", range.count());
    return fields;
  }
}
