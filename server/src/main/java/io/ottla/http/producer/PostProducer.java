package io.ottla.http.producer;

import io.ottla.broker.answer.Answer;
import io.ottla.http.form.Fields;
import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.reply.Reply;
import io.ottla.http.request.Request;
import io.ottla.http.request.RequestHandler;
import io.ottla.metadata.Producer;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;

/** {@code POST /producer}: registers a producer, always a new one. */
public final class PostProducer implements RequestHandler {
  private static final Set<String> KNOWN = Set.of("name", "cluster");

  private final BiFunction<Optional<String>, String, Answer<Producer>> register;

  /** The answer. */
  private record Registered(long producerId, String name) {}

  /** Creates a handler that calls {@code register} with a cluster and a name. */
  public PostProducer(BiFunction<Optional<String>, String, Answer<Producer>> register) {
    this.register = register;
  }

  @Override
  public Reply handle(Request request) throws InvalidJsonException, ProblemException {
    Fields fields = request.fields(KNOWN);
    Producer producer =
        RequestHandler.valueOf(register.apply(fields.text("cluster"), fields.requiredText("name")));
    return Reply.json(201, new Registered(producer.id(), producer.name()));
  }
}
