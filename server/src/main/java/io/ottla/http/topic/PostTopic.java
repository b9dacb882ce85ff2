package io.ottla.http.topic;

import io.ottla.broker.administer.CreateTopic;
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

/** {@code POST /topic}: makes a topic. */
public final class PostTopic implements RequestHandler {
  private static final KnownFields KNOWN =
      KnownFields.of(
              Set.of(
                  "name",
                  "cluster",
                  "partitions",
                  "retention_bytes",
                  "segment_bytes",
                  "compression",
                  "cleanup_policy",
                  "max_record_bytes",
                  "timestamp_type"))
          .and(TopicFields.RETENTION);

  private final Function<CreateTopic.Request, Answer<TopicDescription>> create;

  /** Creates a handler that calls {@code create}. */
  public PostTopic(Function<CreateTopic.Request, Answer<TopicDescription>> create) {
    this.create = create;
  }

  @Override
  public Reply handle(Request request) throws InvalidJsonException, ProblemException {
    Fields fields = request.fields(KNOWN);
    var wanted =
        new CreateTopic.Request(
            fields.text("cluster"),
            fields.requiredText("name"),
            TopicFields.partitions(fields),
            TopicFields.retentionHours(fields),
            TopicFields.retentionBytes(fields),
            TopicFields.segmentBytes(fields),
            TopicFields.compression(fields),
            TopicFields.cleanupPolicy(fields),
            TopicFields.maxRecordBytes(fields),
            TopicFields.timestampType(fields));
    return Reply.json(201, TopicJson.of(RequestHandler.valueOf(create.apply(wanted))));
  }
}
