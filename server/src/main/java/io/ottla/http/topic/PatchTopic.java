package io.ottla.http.topic;

import io.ottla.broker.administer.AlterTopic;
import io.ottla.broker.administer.TopicDescription;
import io.ottla.broker.answer.Answer;
import io.ottla.http.form.Fields;
import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.json.KnownFields;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.reply.Reply;
import io.ottla.http.request.Request;
import io.ottla.http.request.RequestHandler;
import java.util.Set;
import java.util.function.Function;

/** {@code PATCH /topic/{name}}: changes settings, or adds partitions. */
public final class PatchTopic implements RequestHandler {
  private static final KnownFields KNOWN =
      KnownFields.of(
              Set.of(
                  "cluster",
                  "partitions",
                  "retention_bytes",
                  "segment_bytes",
                  "compression",
                  "cleanup_policy",
                  "max_record_bytes",
                  "timestamp_type"))
          .and(TopicFields.RETENTION);

  private final Function<AlterTopic.Request, Answer<TopicDescription>> alter;

  /** Creates a handler that calls {@code alter}. */
  public PatchTopic(Function<AlterTopic.Request, Answer<TopicDescription>> alter) {
    this.alter = alter;
  }

  @Override
  public Reply handle(Request request) throws InvalidJsonException, ProblemException {
    Fields fields = request.fields(KNOWN);
    var wanted =
        new AlterTopic.Request(
            fields.text("cluster"),
            request.pathParameter(0),
            TopicFields.partitions(fields),
            TopicFields.retentionHours(fields),
            TopicFields.retentionBytes(fields),
            TopicFields.segmentBytes(fields),
            TopicFields.compression(fields),
            TopicFields.cleanupPolicy(fields),
            TopicFields.maxRecordBytes(fields),
            TopicFields.timestampType(fields));
    return Reply.json(200, TopicJson.of(RequestHandler.valueOf(alter.apply(wanted))));
  }
}
