package io.ottla.http.handler.event;

import io.ottla.http.codec.EventJson;
import io.ottla.http.codec.Fields;
import io.ottla.http.codec.PartitionsJson;
import io.ottla.http.codec.ProduceBody;
import io.ottla.http.json.JsonBuffer;
import io.ottla.http.json.KnownFields;
import io.ottla.http.problem.HttpErrors;
import io.ottla.http.problem.Problem;
import io.ottla.http.routing.Request;
import io.ottla.http.routing.RequestHandler;
import io.ottla.http.wire.response.Reply;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.security.authorization.Permissions;
import io.ottla.service.produce.ProduceEvents.ProduceRequest;
import io.ottla.service.produce.ProduceEvents.ProduceResult;
import io.ottla.service.produce.ProduceEvents.ProduceResult.EventResult;
import java.time.Duration;
import java.util.Set;

/**
 * Handles {@code POST /events} with a JSON body: appends one event or a batch, and responds with
 * the result.
 */
public final class PostEvents implements RequestHandler {
  private static final KnownFields QUERY_FIELDS = ProduceQuery.commonFieldsAnd(Set.of("results"));

  /**
   * Memory per event in addition to its payload: its objects, its position and its entry in the
   * response.
   */
  private static final int EVENT_OVERHEAD_BYTES = 320;

  /**
   * Requests with up to this many events reserve no memory for them, because the connection limit
   * bounds their total.
   */
  private static final int MAX_UNTRACKED_EVENTS = 16;

  private static final Duration MEMORY_TIMEOUT = Duration.ofSeconds(3);

  private final Publisher publisher;

  /** Appends events. */
  @FunctionalInterface
  public interface Publisher {
    /**
     * Appends the request's events, blocking until the result is known or the request times out.
     */
    ProduceResult produce(Permissions permissions, ProduceRequest request)
        throws InterruptedException;
  }

  /** Creates a handler that appends events through {@code publisher}. */
  public PostEvents(Publisher publisher) {
    this.publisher = publisher;
  }

  @Override
  public Reply handle(Request request) throws InterruptedException {
    ProduceBody.Parsed parsed = parse(request);
    int eventCount = parsed.request().events().size();
    long idBytes = parsed.request().hasIds() ? ProduceBody.idHeapBytes(eventCount) : 0;
    long requiredBytes = (long) eventCount * EVENT_OVERHEAD_BYTES + idBytes;
    if (eventCount > MAX_UNTRACKED_EVENTS
        && !request.memory().request().tryReserve(requiredBytes)) {
      ProduceBody.requireCapacity(request.memory().request(), requiredBytes);
      // Drop the parsed events while waiting for the memory that accounts for them.
      parsed = null;
      if (!request.memory().request().reserve(requiredBytes, MEMORY_TIMEOUT)) {
        throw HttpErrors.OVERLOADED.notAppended().exception();
      }
      parsed = parse(request);
    }
    ProduceResult result =
        publisher.produce(
            request.permissions(), parsed.request().withMemory(request.memory().request()));
    return switch (parsed.resultFormat()) {
      case SINGLE -> ProduceReply.forSingleEvent(result);
      case EVENTS -> ProduceReply.perEvent(result);
      case PARTITIONS -> ProduceReply.perPartition(result);
    };
  }

  private static ProduceBody.Parsed parse(Request request) {
    if (request.query().isEmpty() && !ProduceQuery.hasProduceHeaders(request.headers())) {
      return parse(request, ProduceBody.RequestParams.NONE);
    }
    Fields fields = request.queryFields(QUERY_FIELDS);
    ProduceQuery query = ProduceQuery.parse(fields, request.headers());
    ProduceBody.RequestParams params =
        new ProduceBody.RequestParams(
            query.topic(),
            query.cluster(),
            query.timeoutMs(),
            query.producerParams(),
            fields.text("results"));
    return query.trace().applyTo(query.idempotencyKey().applyTo(parse(request, params)));
  }

  private static ProduceBody.Parsed parse(Request request, ProduceBody.RequestParams params) {
    return ProduceBody.read(request.body(), request.bodyLengthBytes(), params);
  }

  /** Builds produce responses. */
  static final class ProduceReply {
    private static final int BASE_RESPONSE_BYTES = 128;
    private static final int BYTES_PER_EVENT = 36;

    private ProduceReply() {}

    /**
     * Returns the response for a single event.
     *
     * @throws ServiceException if the append failed
     */
    static Reply forSingleEvent(ProduceResult result) {
      return switch (result.events().getFirst()) {
        case EventResult.Committed committed -> {
          JsonBuffer out = new JsonBuffer(BASE_RESPONSE_BYTES);
          EventJson.writeCommitted(out, result, committed);
          yield Reply.json(201, out);
        }
        case EventResult.Failed failed -> throw failed.error().exception();
      };
    }

    /** Returns a response with one result per event. */
    static Reply perEvent(ProduceResult result) {
      JsonBuffer out =
          new JsonBuffer(BASE_RESPONSE_BYTES + BYTES_PER_EVENT * result.events().size());
      EventJson.writeBatchResult(out, result);
      return toReply(result, out);
    }

    /** Returns a response with one result per partition. */
    static Reply perPartition(ProduceResult result) {
      JsonBuffer out = new JsonBuffer(BASE_RESPONSE_BYTES);
      PartitionsJson.write(out, result);
      return toReply(result, out);
    }

    /** A partial failure is an error, because most clients treat every 2xx status as success. */
    private static Reply toReply(ProduceResult result, JsonBuffer results) {
      if (result.allCommitted()) {
        return Reply.json(201, results);
      }
      ServiceError error = result.error().orElseThrow().possiblyAppended();
      return Reply.problem(Problem.of(error.withContext("only some events were stored")), results);
    }
  }
}
