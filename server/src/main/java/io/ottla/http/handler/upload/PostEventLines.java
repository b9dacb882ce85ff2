package io.ottla.http.handler.upload;

import io.ottla.http.handler.upload.UploadChunks.Piece;
import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.problem.Problem;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.routing.Request;
import io.ottla.http.routing.RequestHandler;
import io.ottla.http.routing.StreamingRequestHandler;
import io.ottla.http.wire.body.StreamingRequestBody;
import io.ottla.http.wire.response.Reply;
import io.ottla.platform.memory.MemoryReservation;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.security.authorization.Permissions;
import io.ottla.service.produce.ProduceEvents.StreamRequest;
import io.ottla.service.produce.ProduceStream;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;

/**
 * {@code POST /events} with a body of lines: commits the events while they arrive, and answers with
 * the outcome. A body without an event is answered with a count of 0.
 */
public final class PostEventLines implements StreamingRequestHandler {
  private final UploadOpener open;

  /** Begins to append to a topic. */
  @FunctionalInterface
  public interface UploadOpener {
    /** Opens the stream that appends the events of one body. */
    ServiceResult<ProduceStream> open(Permissions caller, StreamRequest request)
        throws InterruptedException;
  }

  /** Creates a handler that calls {@code open}. */
  public PostEventLines(UploadOpener open) {
    this.open = open;
  }

  @Override
  public Reply handle(Request request, StreamingRequestBody body)
      throws InvalidJsonException, ProblemException, InterruptedException {
    UploadQuery query = UploadQuery.ofLines(request);
    ProduceStream stream =
        RequestHandler.orProblem(open.open(request.rights(), query.streamRequest()));
    try (MemoryReservation memory = new MemoryReservation(body.memory())) {
      UploadChunks pieces = new UploadChunks(memory);
      body.readBy(new LineReader(body, query.parser(), stream::validate, pieces, memory));
      return new Upload(query.streamRequest().topic(), stream, pieces, body).commit();
    }
  }

  /**
   * Commits one upload, piece after piece, until the body ends or something is wrong. If a line is
   * wrong, the events before it are still committed. Nothing of the rest is or will be appended.
   * Used once, by the connection's thread.
   */
  private static final class Upload {
    /**
     * The interval at which an upload checks whether its client is silent or its server is
     * stopping.
     */
    private static final Duration LOOK = Duration.ofMillis(500);

    private final String topic;
    private final ProduceStream stream;
    private final UploadChunks pieces;
    private final StreamingRequestBody body;

    Upload(String topic, ProduceStream stream, UploadChunks pieces, StreamingRequestBody body) {
      this.topic = topic;
      this.stream = stream;
      this.pieces = pieces;
      this.body = body;
    }

    /** Commits the events that come, and returns the answer. */
    Reply commit() throws InterruptedException {
      try {
        Optional<Problem> problem = commitAll();
        return problem.isPresent()
            ? UploadReply.failed(problem.get(), stream.progress())
            : UploadReply.committed(topic, stream.progress());
      } finally {
        body.abandon();
        pieces.stop();
      }
    }

    private Optional<Problem> commitAll() throws InterruptedException {
      while (true) {
        Piece piece = pieces.take(LOOK);
        if (piece != null) {
          Optional<ServiceError> refusal = stream.append(piece.events());
          if (refusal.isPresent()) {
            return refusal.map(Problem::of);
          }
          pieces.committed(piece);
        } else if (pieces.areOver()) {
          Problem problem = pieces.problem();
          return problem != null ? Optional.of(problem) : stream.finish().map(Problem::of);
        } else if (body.isSilent()) {
          return Optional.of(
              Problem.of(408, "request_timeout", "Nothing has arrived for too long."));
        }
        if (body.mustEnd()) {
          return Optional.of(
              new Problem(503, "not_ready", true, "The server is stopping.", Map.of()));
        }
      }
    }
  }
}
