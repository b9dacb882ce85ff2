package io.ottla.http.topic;

import io.ottla.broker.administer.TrimTopic;
import io.ottla.broker.administer.TrimTopic.Trimmed;
import io.ottla.broker.answer.Answer;
import io.ottla.http.form.Fields;
import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.reply.Reply;
import io.ottla.http.request.Request;
import io.ottla.http.request.RequestHandler;
import java.util.List;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Function;

/**
 * {@code DELETE /topic/{name}/events}: removes the events of a topic, or those of a partition below
 * an offset.
 */
public final class RemoveEvents implements RequestHandler {
  private static final Set<String> KNOWN = Set.of("cluster", "partition", "before");

  private final Function<TrimTopic.Request, Answer<List<Trimmed>>> trim;

  /** The answer. */
  private record Left(String topic, List<Trimmed> partitions) {}

  /** Creates a handler that calls {@code trim}. */
  public RemoveEvents(Function<TrimTopic.Request, Answer<List<Trimmed>>> trim) {
    this.trim = trim;
  }

  @Override
  public Reply handle(Request request) throws InvalidJsonException, ProblemException {
    Fields fields = request.fields(KNOWN);
    String topic = request.pathParameter(0);
    OptionalInt partition = fields.partition();
    OptionalLong before = fields.longInteger("before", 0, Long.MAX_VALUE);
    if (before.isPresent() && partition.isEmpty()) {
      throw fields.invalid("before", "is an offset of one partition: give partition, too");
    }
    var wanted = new TrimTopic.Request(fields.text("cluster"), topic, partition, before);
    return Reply.json(200, new Left(topic, RequestHandler.valueOf(trim.apply(wanted))));
  }
}
