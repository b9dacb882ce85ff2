package io.ottla.http.cluster;

import io.ottla.broker.administer.ClusterDescription.BrokerDescription;
import io.ottla.broker.answer.Answer;
import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.reply.Reply;
import io.ottla.http.request.Request;
import io.ottla.http.request.RequestHandler;
import java.util.Set;

/** {@code POST /cluster/{name}/brokers/{id}/start}: starts a broker that was stopped. */
public final class PostBrokerStart implements RequestHandler {
  private final StartBroker start;

  /** Starts a broker. */
  @FunctionalInterface
  public interface StartBroker {
    /** Starts the broker with this id. */
    Answer<BrokerDescription> start(String cluster, int brokerId);
  }

  /** Creates a handler that calls {@code start}. */
  public PostBrokerStart(StartBroker start) {
    this.start = start;
  }

  @Override
  public Reply handle(Request request) throws InvalidJsonException, ProblemException {
    request.fields(Set.of());
    int id = BrokerId.of(request);
    return BrokerId.reply(RequestHandler.valueOf(start.start(request.pathParameter(0), id)));
  }
}
