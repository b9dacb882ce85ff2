package io.ottla.http.handler.upload;

import io.ottla.http.codec.JsonItems;
import io.ottla.http.codec.ProduceBody;
import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.problem.Problem;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.routing.Request;
import io.ottla.http.routing.RequestHandler;
import io.ottla.http.wire.response.Reply;
import io.ottla.platform.result.ServiceError;
import io.ottla.service.produce.ProduceStream;
import io.ottla.service.produce.ProduceStream.NumberedEvent;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * {@code POST /events} with a JSON array, as log shippers send it. Each element is an event, or the
 * value of one. All events are checked before the first is appended.
 *
 * <p>The events are then committed piece by piece, so that an array may be larger than a single
 * append. The answer is like the one to lines: its status shows whether all events are committed.
 */
public final class PostEventItems implements RequestHandler {
  private static final int PIECE_BYTES = 1024 * 1024;
  private static final int PIECE_EVENTS = 16 * 1024;

  private final PostEventLines.UploadOpener open;
  private final RequestHandler others;

  /**
   * Creates a handler that calls {@code open}.
   *
   * @param others answers requests whose body is an object, unless they have {@code items}
   */
  public PostEventItems(PostEventLines.UploadOpener open, RequestHandler others) {
    this.open = open;
    this.others = others;
  }

  @Override
  public Reply handle(Request request)
      throws InvalidJsonException, ProblemException, InterruptedException {
    boolean meant =
        JsonItems.isArray(request.body(), request.bodyLengthBytes())
            || request.query().containsKey(UploadQuery.ITEMS);
    return meant ? publish(request) : others.handle(request);
  }

  private Reply publish(Request request)
      throws InvalidJsonException, ProblemException, InterruptedException {
    UploadQuery query = UploadQuery.ofItems(request);
    ProduceStream stream =
        RequestHandler.orProblem(open.open(request.rights(), query.streamRequest()));
    List<NumberedEvent> events =
        JsonItems.read(request.body(), request.bodyLengthBytes(), query.parser(), stream::validate);
    long idBytes = ProduceBody.heapBytesOfIds(NumberedEvent.countWithIds(events));
    if (idBytes > 0 && !request.memory().request().tryReserve(idBytes)) {
      throw ProblemException.overloaded().notAppended();
    }
    Optional<ServiceError> refusal = append(events, stream);
    return refusal.isPresent()
        ? UploadReply.failed(Problem.of(refusal.get()), stream.progress())
        : UploadReply.committed(query.streamRequest().topic(), stream.progress());
  }

  private static Optional<ServiceError> append(List<NumberedEvent> events, ProduceStream stream) {
    List<NumberedEvent> piece = new ArrayList<>();
    long pieceBytes = 0;
    for (NumberedEvent event : events) {
      long sizeBytes = event.event().sizeBytes();
      boolean full = pieceBytes + sizeBytes > PIECE_BYTES || piece.size() == PIECE_EVENTS;
      if (full && !piece.isEmpty()) {
        Optional<ServiceError> refusal = stream.append(piece);
        if (refusal.isPresent()) {
          return refusal;
        }
        piece = new ArrayList<>();
        pieceBytes = 0;
      }
      piece.add(event);
      pieceBytes += sizeBytes;
    }
    Optional<ServiceError> refusal = piece.isEmpty() ? Optional.empty() : stream.append(piece);
    return refusal.isPresent() ? refusal : stream.finish();
  }
}
