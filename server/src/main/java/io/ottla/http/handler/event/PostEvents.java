package io.ottla.http.handler.event;

import io.ottla.http.codec.EventJson;
import io.ottla.http.codec.Fields;
import io.ottla.http.codec.PartitionsJson;
import io.ottla.http.codec.ProduceBody;
import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.json.JsonBuffer;
import io.ottla.http.json.KnownFields;
import io.ottla.http.problem.Problem;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.routing.Request;
import io.ottla.http.routing.RequestHandler;
import io.ottla.http.wire.response.Reply;
import io.ottla.platform.result.ServiceResult;
import io.ottla.security.authorization.Permissions;
import io.ottla.service.produce.ProduceEvents.ProduceRequest;
import io.ottla.service.produce.ProduceEvents.ProduceResult;
import io.ottla.service.produce.ProduceEvents.ProduceResult.EventResult;
import java.time.Duration;
import java.util.Set;

/**
 * {@code POST /events} with a JSON body: appends one event or a batch, and answers with the
 * outcome.
 */
public final class PostEvents implements RequestHandler {
  private static final KnownFields KNOWN_BESIDE = ProduceQuery.knownWith(Set.of("results"));

  /**
   * The memory that an event takes beside its bytes: for its objects, its place, and its part of
   * the answer.
   */
  private static final int EVENT_BYTES = 320;

  /**
   * The number of events that take no shared memory: there are only as many such requests as
   * connections.
   */
  private static final int FREE_EVENTS = 16;

  private static final Duration PATIENCE = Duration.ofSeconds(3);

  private final Publisher produce;

  /** Appends events. */
  @FunctionalInterface
  public interface Publisher {
    /** Appends the events of a request. */
    ServiceResult<ProduceResult> produce(Permissions caller, ProduceRequest request)
        throws InterruptedException;
  }

  /** Creates a handler that calls {@code produce}. */
  public PostEvents(Publisher produce) {
    this.produce = produce;
  }

  @Override
  public Reply handle(Request request)
      throws InvalidJsonException, ProblemException, InterruptedException {
    ProduceBody.Parsed parsed = read(request);
    int events = parsed.request().events().size();
    long idBytes = parsed.request().hasIds() ? ProduceBody.heapBytesOfIds(events) : 0;
    long bytes = (long) events * EVENT_BYTES + idBytes;
    if (events > FREE_EVENTS && !request.memory().request().tryReserve(bytes)) {
      parsed = null; // a request must not hold the memory that it waits for
      if (!request.memory().request().reserve(bytes, PATIENCE)) {
        throw ProblemException.overloaded().notAppended();
      }
      parsed = read(request);
    }
    ProduceResult result =
        RequestHandler.orProblem(produce.produce(request.rights(), parsed.request()));
    return switch (parsed.results()) {
      case SINGLE -> ProduceReply.toSingle(result);
      case EVENTS -> ProduceReply.toEvents(result);
      case PARTITIONS -> ProduceReply.toPartitions(result);
    };
  }

  private static ProduceBody.Parsed read(Request request) throws InvalidJsonException {
    if (request.query().isEmpty() && !ProduceQuery.isIn(request.headers())) {
      return read(request, ProduceBody.Beside.NOTHING);
    }
    Fields fields = request.queryFields(KNOWN_BESIDE);
    ProduceQuery query = ProduceQuery.read(fields, request.headers());
    ProduceBody.Beside beside =
        new ProduceBody.Beside(
            query.topic(),
            query.cluster(),
            query.timeoutMs(),
            query.numbers(),
            fields.text("results"));
    return query.trace().in(query.id().in(read(request, beside)));
  }

  private static ProduceBody.Parsed read(Request request, ProduceBody.Beside beside)
      throws InvalidJsonException {
    return ProduceBody.read(request.body(), request.bodyLengthBytes(), beside);
  }

  /** Makes the answers to requests that append one event or a batch. */
  static final class ProduceReply {
    private static final int SINGLE_ANSWER_BYTES = 128;
    private static final int BYTES_PER_EVENT = 36;

    private ProduceReply() {}

    /** Returns the answer to one event. If the event was refused, throws its problem. */
    static Reply toSingle(ProduceResult result) throws ProblemException {
      return switch (result.events().getFirst()) {
        case EventResult.Committed committed -> {
          JsonBuffer out = new JsonBuffer(SINGLE_ANSWER_BYTES);
          EventJson.writeCommitted(out, result.topic(), committed, result.idWindowMs());
          yield Reply.json(201, out);
        }
        case EventResult.Failed failed -> throw new ProblemException(Problem.of(failed.error()));
      };
    }

    /** Returns an answer with the outcome of each event of a batch. */
    static Reply toEvents(ProduceResult result) {
      JsonBuffer out =
          new JsonBuffer(SINGLE_ANSWER_BYTES + BYTES_PER_EVENT * result.events().size());
      EventJson.writeBatchResult(out, result);
      return Reply.json(status(result), out);
    }

    /** Returns an answer with the outcome of the events of each partition. */
    static Reply toPartitions(ProduceResult result) {
      JsonBuffer out = new JsonBuffer(SINGLE_ANSWER_BYTES);
      PartitionsJson.write(out, result);
      return Reply.json(status(result), out);
    }

    private static int status(ProduceResult result) {
      return result.allCommitted() ? 201 : 207;
    }
  }
}
