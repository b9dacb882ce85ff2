package io.ottla.http.offset;

import io.ottla.broker.answer.Answer;
import io.ottla.broker.offset.OffsetsRequest;
import io.ottla.broker.offset.OffsetsResult;
import io.ottla.http.form.Fields;
import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.reply.Reply;
import io.ottla.http.request.Request;
import io.ottla.http.request.RequestHandler;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/** {@code GET /offset}: the positions, commits and lag of a consumer or a group. */
public final class GetOffset implements RequestHandler {
  private static final Set<String> KNOWN = Set.of("consumer_id", "group", "topic", "cluster");
  private static final List<String> OF_GROUPS = List.of("group", "topic", "cluster");

  private final Describe describe;

  /** Describes the progress of a consumer or a group. */
  @FunctionalInterface
  public interface Describe {
    /** Returns the progress in each partition. */
    Answer<OffsetsResult> describe(OffsetsRequest request) throws InterruptedException;
  }

  /** Creates a handler that calls {@code describe}. */
  public GetOffset(Describe describe) {
    this.describe = describe;
  }

  @Override
  public Reply handle(Request request)
      throws InvalidJsonException, ProblemException, InterruptedException {
    OffsetsRequest wanted = read(request.fields(KNOWN));
    return Reply.json(200, RequestHandler.valueOf(describe.describe(wanted)));
  }

  private static OffsetsRequest read(Fields fields) throws InvalidJsonException {
    OptionalLong consumerId = fields.longInteger("consumer_id", 1, Long.MAX_VALUE);
    if (consumerId.isPresent()) {
      for (String field : OF_GROUPS) {
        if (fields.has(field)) {
          throw InvalidJsonException.field(
              field, "\"" + field + "\" cannot stand beside \"consumer_id\".");
        }
      }
      return new OffsetsRequest.OfConsumer(consumerId.getAsLong());
    }
    Optional<String> group = fields.text("group");
    if (group.isEmpty()) {
      throw InvalidJsonException.field("consumer_id", "\"consumer_id\" or \"group\" is required.");
    }
    return new OffsetsRequest.OfGroup(fields.text("cluster"), group.get(), fields.text("topic"));
  }
}
