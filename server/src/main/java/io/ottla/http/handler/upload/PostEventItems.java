package io.ottla.http.handler.upload;

import io.ottla.http.codec.JsonItems;
import io.ottla.http.codec.LineParser;
import io.ottla.http.codec.ProduceBody;
import io.ottla.http.problem.HttpErrors;
import io.ottla.http.routing.Request;
import io.ottla.http.routing.RequestHandler;
import io.ottla.http.wire.response.Reply;
import io.ottla.platform.result.ErrorDetail;
import io.ottla.platform.result.ServiceError;
import io.ottla.service.produce.EncodingBudget;
import io.ottla.service.produce.ProduceStream;
import io.ottla.service.produce.ProduceStream.NumberedEvent;
import io.ottla.service.produce.ValidPrefix;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Handles {@code POST /events} with a JSON array, as sent by log shippers. Each element is an event
 * or an event value. All events are validated before the first is appended.
 *
 * <p>The events are committed in chunks, so the array may exceed the size limit of a single append.
 * The response is the same as for an NDJSON upload: its status indicates whether all events were
 * committed.
 */
public final class PostEventItems implements RequestHandler {
  private static final int MAX_CHUNK_BYTES = 1024 * 1024;
  private static final int MAX_CHUNK_EVENTS = 16 * 1024;

  private final PostEventLines.UploadOpener opener;
  private final RequestHandler fallback;

  /**
   * Creates a handler that appends events through {@code opener}.
   *
   * @param fallback handles requests that have neither an array body nor the {@code items}
   *     parameter
   */
  public PostEventItems(PostEventLines.UploadOpener opener, RequestHandler fallback) {
    this.opener = opener;
    this.fallback = fallback;
  }

  @Override
  public Reply handle(Request request) throws InterruptedException {
    boolean isArrayRequest =
        JsonItems.isArray(request.body(), request.bodyLengthBytes())
            || request.query().containsKey(UploadQuery.ITEMS);
    return isArrayRequest ? publish(request) : fallback.handle(request);
  }

  private Reply publish(Request request) throws InterruptedException {
    UploadQuery query = UploadQuery.ofItems(request);
    ProduceStream stream = opener.open(request.permissions(), query.streamRequest());
    var budget = new EncodingBudget(request.memory().request());
    LineParser parser = query.parser().andThen(stream::validate);
    var skipped = new SkippedLines(stream, query);
    List<NumberedEvent> events =
        JsonItems.read(request.body(), request.bodyLengthBytes(), parser, skipped::trySkip);
    long idBytes = ProduceBody.idHeapBytes(NumberedEvent.countWithIds(events));
    if (idBytes > 0 && !request.memory().request().tryReserve(idBytes)) {
      ProduceBody.requireCapacity(request.memory().request(), idBytes);
      throw HttpErrors.OVERLOADED.notAppended().exception();
    }
    ValidPrefix<NumberedEvent> valid = stream.applySchemas(events, budget, skipped.remaining());
    skipped.addAll(events, valid);
    if (valid.error().isPresent()) {
      int index = Math.toIntExact(events.get(valid.length()).line());
      throw valid.error().get().atIndex(index).exception();
    }
    Optional<ServiceError> error = appendInChunks(valid.events(), stream).or(stream::finish);
    return error.isPresent()
        ? UploadReply.failed(lineAsIndex(error.get()), stream.progress(), skipped)
        : UploadReply.committed(query.streamRequest().topic(), stream, skipped);
  }

  /** The stream takes the elements of an array for lines. */
  private static ServiceError lineAsIndex(ServiceError error) {
    List<ErrorDetail> attributes =
        error.attributes().stream()
            .map(each ->
                each instanceof ErrorDetail.Line(long line)
                    ? new ErrorDetail.Index((int) line - 1)
                    : each)
            .toList();
    return new ServiceError(error.code(), error.detail(), error.mayBeAppended(), attributes);
  }

  /** Appends any number of events, in chunks of the size that the stream accepts. */
  static Optional<ServiceError> appendInChunks(List<NumberedEvent> events, ProduceStream stream) {
    List<NumberedEvent> chunk = new ArrayList<>();
    long chunkBytes = 0;
    for (NumberedEvent event : events) {
      long sizeBytes = event.event().sizeBytes();
      boolean full = chunkBytes + sizeBytes > MAX_CHUNK_BYTES || chunk.size() == MAX_CHUNK_EVENTS;
      if (full && !chunk.isEmpty()) {
        Optional<ServiceError> error = stream.append(chunk);
        if (error.isPresent()) {
          return error;
        }
        chunk = new ArrayList<>();
        chunkBytes = 0;
      }
      chunk.add(event);
      chunkBytes += sizeBytes;
    }
    return chunk.isEmpty() ? Optional.empty() : stream.append(chunk);
  }
}
