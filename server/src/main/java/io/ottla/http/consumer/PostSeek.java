package io.ottla.http.consumer;

import io.ottla.broker.answer.Answer;
import io.ottla.broker.fetch.StartFrom;
import io.ottla.broker.offset.CommitRequest.PartitionOffset;
import io.ottla.broker.offset.SeekRequest;
import io.ottla.broker.offset.SeekResult;
import io.ottla.http.form.Fields;
import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.reply.Reply;
import io.ottla.http.request.Request;
import io.ottla.http.request.RequestHandler;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/** {@code POST /consumer/{id}/seek}: moves a consumer's positions. */
public final class PostSeek implements RequestHandler {
  private static final Set<String> KNOWN = Set.of("offsets", "to");
  private static final Set<String> KNOWN_OF_OFFSET = Set.of("topic", "partition", "offset");

  private final Function<SeekRequest, Answer<SeekResult>> seek;

  /** Creates a handler that calls {@code seek}. */
  public PostSeek(Function<SeekRequest, Answer<SeekResult>> seek) {
    this.seek = seek;
  }

  @Override
  public Reply handle(Request request) throws InvalidJsonException, ProblemException {
    Fields fields = request.fields(KNOWN);
    long consumerId = ConsumerId.of(request);
    Optional<StartFrom> to = fields.startFrom("to");
    if (to.isPresent() == fields.has("offsets")) {
      throw InvalidJsonException.field("to", "Either \"to\" or \"offsets\" says where to.");
    }
    SeekRequest wanted =
        to.isPresent()
            ? new SeekRequest.To(consumerId, to.get())
            : new SeekRequest.Offsets(consumerId, offsets(fields));
    return Reply.json(200, RequestHandler.valueOf(seek.apply(wanted)));
  }

  private static List<PartitionOffset> offsets(Fields fields) throws InvalidJsonException {
    List<PartitionOffset> offsets = new ArrayList<>();
    for (Fields one : fields.objects("offsets", KNOWN_OF_OFFSET)) {
      if (!one.has("partition")) {
        throw one.missing("partition");
      }
      if (!one.has("offset")) {
        throw one.missing("offset");
      }
      offsets.add(
          new PartitionOffset(
              one.text("topic"),
              one.partition().getAsInt(),
              one.longInteger("offset", 0, Long.MAX_VALUE).getAsLong(),
              Optional.empty()));
    }
    if (offsets.isEmpty()) {
      throw fields.invalid("offsets", "must hold at least one offset");
    }
    return offsets;
  }
}
