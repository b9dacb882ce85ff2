package io.ottla.http.cluster;

import io.ottla.broker.administer.ClusterDescription.BrokerDescription;
import io.ottla.broker.administer.ControlBroker.StopMode;
import io.ottla.broker.answer.Answer;
import io.ottla.http.form.Fields;
import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.reply.Reply;
import io.ottla.http.request.Request;
import io.ottla.http.request.RequestHandler;
import java.util.Set;

/** {@code POST /cluster/{name}/brokers/{id}/stop}: stops a broker, cleanly or as in a crash. */
public final class PostBrokerStop implements RequestHandler {
  private static final Set<String> KNOWN = Set.of("mode");

  private final StopBroker stop;

  /** Stops a broker. */
  @FunctionalInterface
  public interface StopBroker {
    /** Stops the broker with this id. */
    Answer<BrokerDescription> stop(String cluster, int brokerId, StopMode mode);
  }

  /** Creates a handler that calls {@code stop}. */
  public PostBrokerStop(StopBroker stop) {
    this.stop = stop;
  }

  @Override
  public Reply handle(Request request) throws InvalidJsonException, ProblemException {
    Fields fields = request.fields(KNOWN);
    StopMode mode =
        switch (fields.text("mode").orElse("clean")) {
          case "clean" -> StopMode.CLEAN;
          case "crash" -> StopMode.CRASH;
          default -> throw fields.invalid("mode", "must be clean or crash");
        };
    int id = BrokerId.of(request);
    return BrokerId.reply(RequestHandler.valueOf(stop.stop(request.pathParameter(0), id, mode)));
  }
}
