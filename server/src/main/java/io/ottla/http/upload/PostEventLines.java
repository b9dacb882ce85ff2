package io.ottla.http.upload;

import io.ottla.access.right.Rights;
import io.ottla.broker.answer.Answer;
import io.ottla.broker.memory.MemoryClaim;
import io.ottla.broker.produce.ProduceEvents.StreamRequest;
import io.ottla.broker.produce.ProduceStream;
import io.ottla.http.body.ArrivingBody;
import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.reply.Reply;
import io.ottla.http.request.ArrivingHandler;
import io.ottla.http.request.Request;
import io.ottla.http.request.RequestHandler;

/**
 * {@code POST /events} with a body of lines: commits the events while they arrive, and answers with
 * the outcome. A body without an event is answered with a count of 0.
 */
public final class PostEventLines implements ArrivingHandler {
  private final UploadOpener open;

  /** Begins to append to a topic. */
  @FunctionalInterface
  public interface UploadOpener {
    /** Opens the stream that appends the events of one body. */
    Answer<ProduceStream> open(Rights caller, StreamRequest request) throws InterruptedException;
  }

  /** Creates a handler that calls {@code open}. */
  public PostEventLines(UploadOpener open) {
    this.open = open;
  }

  @Override
  public Reply handle(Request request, ArrivingBody body)
      throws InvalidJsonException, ProblemException, InterruptedException {
    UploadQuery query = UploadQuery.ofLines(request);
    ProduceStream stream =
        RequestHandler.orProblem(open.open(request.rights(), query.streamRequest()));
    try (MemoryClaim memory = new MemoryClaim(body.memory())) {
      Pieces pieces = new Pieces(memory);
      body.readBy(new LineReader(body, query.parser(), stream::check, pieces, memory));
      return new Upload(query.streamRequest().topic(), stream, pieces, body).commit();
    }
  }
}
