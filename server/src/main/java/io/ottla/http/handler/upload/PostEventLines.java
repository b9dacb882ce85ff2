package io.ottla.http.handler.upload;

import com.google.common.collect.Maps;
import io.ottla.content.schema.FieldType;
import io.ottla.http.codec.Fields;
import io.ottla.http.codec.LineParser;
import io.ottla.http.handler.upload.UploadChunks.Chunk;
import io.ottla.http.json.JsonBuffer;
import io.ottla.http.problem.HttpErrors;
import io.ottla.http.routing.Request;
import io.ottla.http.routing.StreamingRequestHandler;
import io.ottla.http.wire.body.ByteSource;
import io.ottla.http.wire.body.StreamingRequestBody;
import io.ottla.http.wire.head.MediaType;
import io.ottla.http.wire.response.Reply;
import io.ottla.platform.memory.MemoryReservation;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ErrorDetail;
import io.ottla.platform.result.ServiceError;
import io.ottla.security.authorization.Permissions;
import io.ottla.service.produce.EncodingBudget;
import io.ottla.service.produce.ProduceEvents.StreamRequest;
import io.ottla.service.produce.ProduceStream;
import io.ottla.service.produce.ProduceStream.NumberedEvent;
import io.ottla.service.produce.ValidPrefix;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.LongConsumer;

/**
 * Handles {@code POST /import}, and {@code POST /events} with an NDJSON body: commits the events as
 * they are received, and responds with the result. A body without events succeeds with a count of
 * 0.
 */
public final class PostEventLines implements StreamingRequestHandler {
  private final UploadOpener opener;

  /** Opens produce streams for uploads. */
  @FunctionalInterface
  public interface UploadOpener {
    /** Opens the stream that appends the events of one body. */
    ProduceStream open(Permissions permissions, StreamRequest request) throws InterruptedException;
  }

  /** Creates a handler that appends events through {@code opener}. */
  public PostEventLines(UploadOpener opener) {
    this.opener = opener;
  }

  @Override
  public Reply handle(Request request, StreamingRequestBody body) throws InterruptedException {
    return upload(request, body, UploadQuery.ofLines(request));
  }

  /** Returns the handler that imports files of a media type. */
  public StreamingRequestHandler importer(MediaType type) {
    return (request, body) -> upload(request, body, UploadQuery.ofImport(request, type));
  }

  /**
   * Handles {@code GET /import/types}: returns the types that a topic's schema gives to columns.
   */
  public Reply columnTypes(Request request) throws InterruptedException {
    Fields fields = request.fields(Set.of("topic", "cluster"));
    var target =
        new StreamRequest(
            fields.text("cluster"), fields.requiredText("topic"), Duration.ZERO, Optional.empty());
    Map<String, FieldType> types = opener.open(request.permissions(), target).fieldTypes();
    return Reply.json(
        200,
        new JsonBuffer(256).value(Map.of("types", Maps.transformValues(types, FieldType::text))));
  }

  private Reply upload(Request request, StreamingRequestBody body, UploadQuery query)
      throws InterruptedException {
    ProduceStream stream = opener.open(request.permissions(), query.streamRequest());
    try (var memory = new MemoryReservation(body.memory());
        var parserMemory = new MemoryReservation(body.memory())) {
      UploadChunks chunks = new UploadChunks(memory);
      var skipped = new SkippedLines(stream, query);
      LineParser parser = query.parser().andThen(stream::validate);
      LongConsumer reserve = bytes -> ConvertedBody.reserve(parserMemory, body.memory(), bytes);
      Optional<Function<ByteSource, ConvertedBody>> conversion =
          query
              .format()
              .map(format ->
                  source ->
                      new ConvertedBody(
                          format.open(source.asStream(), reserve, stream),
                          skipped::trySkip,
                          body::charge));
      body.readAsync(new LineReader(body, conversion, parser, skipped, chunks, memory));
      return new Upload(query.streamRequest().topic(), stream, skipped, chunks, body).commit();
    }
  }

  /**
   * Commits one upload chunk by chunk, until the body ends or an error occurs. If a line is invalid
   * and not skipped, the events before it are still committed, and those after it are never
   * appended. Used once, by the request's thread.
   */
  private static final class Upload {
    /** How often an upload checks for an idle client or server shutdown. */
    private static final Duration CHECK_INTERVAL = Duration.ofMillis(500);

    /** Enough for a full chunk whose values do not grow, and for any single event. */
    private static final long MAX_ENCODED_BYTES = 8L << 20;

    private final String topic;
    private final ProduceStream stream;
    private final SkippedLines skipped;
    private final UploadChunks chunks;
    private final StreamingRequestBody body;

    Upload(
        String topic,
        ProduceStream stream,
        SkippedLines skipped,
        UploadChunks chunks,
        StreamingRequestBody body) {
      this.topic = topic;
      this.stream = stream;
      this.skipped = skipped;
      this.chunks = chunks;
      this.body = body;
    }

    /** Commits events until the upload ends, and returns the response. */
    Reply commit() throws InterruptedException {
      try {
        Optional<ServiceError> error = commitAll();
        return error.isPresent()
            ? UploadReply.failed(error.get(), stream.progress(), skipped)
            : UploadReply.committed(topic, stream, skipped);
      } finally {
        body.abandon();
        chunks.stop();
      }
    }

    /**
     * Applies schemas to a chunk and commits it. If the reader did this, a schema might be parsed
     * for each line. Here, the lines that arrive during a parse join the next chunk.
     *
     * <p>A chunk whose encoded values do not fit into memory is committed in smaller parts.
     */
    private Optional<ServiceError> commitChunk(List<NumberedEvent> events) {
      int maxCount = events.size();
      int next = 0;
      while (next < events.size()) {
        if (next > 0 && body.isServerStopping()) {
          return Optional.of(HttpErrors.STOPPING);
        }
        try (var memory = new MemoryReservation(body.memory())) {
          var budget = new EncodingBudget(memory, MAX_ENCODED_BYTES);
          List<NumberedEvent> part = events.subList(next, Math.min(next + maxCount, events.size()));
          ValidPrefix<NumberedEvent> valid = stream.applySchemas(part, budget, skipped.remaining());
          skipped.addAll(part, valid);
          Optional<ServiceError> error =
              budget.isUnused() && !valid.events().isEmpty()
                  ? stream.append(valid.events())
                  : PostEventItems.appendInChunks(valid.events(), stream);
          if (error.isPresent()) {
            return error;
          }
          next += valid.length();
          if (budget.isExhausted() && part.size() > 1 && !isViolation(valid)) {
            maxCount = part.size() / 2;
          } else if (valid.error().isPresent()) {
            return Optional.of(
                valid.error().get().with(new ErrorDetail.Line(events.get(next).sourceLine() + 1)));
          }
        }
      }
      return Optional.empty();
    }

    private static boolean isViolation(ValidPrefix<?> prefix) {
      return prefix.error().filter(error -> error.code() == ErrorCode.SCHEMA_VIOLATION).isPresent();
    }

    private Optional<ServiceError> commitAll() throws InterruptedException {
      while (true) {
        Chunk chunk = chunks.take(CHECK_INTERVAL);
        if (chunk != null) {
          Optional<ServiceError> error = commitChunk(chunk.events());
          if (error.isPresent()) {
            return error;
          }
          chunks.markCommitted(chunk);
        } else if (chunks.isDrained()) {
          return chunks.error().or(stream::finish);
        } else if (body.isIdleTimedOut()) {
          return Optional.of(
              ServiceError.of(
                  ErrorCode.REQUEST_TIMEOUT, "Timed out waiting for more of the request body."));
        }
        if (body.isServerStopping()) {
          return Optional.of(HttpErrors.STOPPING);
        }
      }
    }
  }
}
