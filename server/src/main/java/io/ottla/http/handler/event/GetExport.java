package io.ottla.http.handler.event;

import io.ottla.http.codec.Fields;
import io.ottla.http.file.ExportFormat;
import io.ottla.http.json.KnownFields;
import io.ottla.http.routing.Request;
import io.ottla.http.wire.response.ContentTypes;
import io.ottla.http.wire.response.Reply;
import io.ottla.http.wire.response.StreamOutput;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import io.ottla.service.consumer.poll.KeyOrder;
import io.ottla.service.consumer.poll.PollResult.PartitionRecords;
import io.ottla.service.consumer.poll.PollTopic.TopicRequest;
import io.ottla.service.consumer.stream.EventStream;
import io.ottla.service.consumer.stream.EventStream.Chunk;
import io.ottla.service.fetch.reader.DecodedBatch.RecordRun;
import io.ottla.service.fetch.reader.ReadLimits;
import io.ottla.state.group.model.StartFrom;
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Handles {@code GET /export}: streams a time range of a whole topic as a file. Thread-safe. */
public final class GetExport {
  private static final Set<String> FIELDS =
      Set.of("topic", "cluster", "from", "until", "filter", "format", "columns");

  private static final int CHUNK_EVENTS = 10_000;
  private static final int CHUNK_BYTES = 128 * 1024;

  private GetExport() {}

  /** Returns the export of the events that {@code reader} may read. */
  public static Reply handle(Request request, GetEvents.EventReader reader)
      throws InterruptedException {
    Fields fields = request.queryFields(KnownFields.of(FIELDS));
    String extension =
        fields.oneOf("format", new String[] {"ndjson", "csv"}, name -> name).orElse("ndjson");
    boolean isCsv = extension.equals("csv");
    if (!isCsv && fields.has("columns")) {
      throw fields.invalid("columns", "requires format=csv");
    }
    ExportFormat format =
        isCsv
            ? new ExportFormat.Csv(fields.text("columns").orElse(ExportFormat.Csv.EVENT_COLUMNS))
            : new ExportFormat.Ndjson();
    TopicRequest range = rangeOf(request, fields);
    request.streamLimit().beginStream();
    EventStream events = reader.stream(range);
    return new Reply.Streamed(
        isCsv ? ContentTypes.CSV : ContentTypes.NDJSON,
        Map.of(
            "Content-Disposition",
            "attachment; filename=\"%s.%s\"".formatted(range.topic(), extension)),
        new Body(events, readFirst(events), format));
  }

  /** Reads before the response begins, while an error can still be its status. */
  private static Chunk readFirst(EventStream events) throws InterruptedException {
    try {
      return requireWhole(events.next(Duration.ZERO));
    } catch (InterruptedException | RuntimeException e) {
      events.close();
      throw e;
    }
  }

  private static Chunk requireWhole(Chunk chunk) {
    if (!chunk.skipped().isEmpty()) {
      throw new ServiceException(
          ErrorCode.OFFSET_OUT_OF_RANGE, "events were deleted before they were read");
    }
    if (chunk.filterErrors() > 0) {
      throw new ServiceException(
          ErrorCode.INVALID_FILTER,
          "the filter failed on an event, for example because a field has the wrong type."
              + " 'ottla consume' skips such events");
    }
    return chunk;
  }

  private static TopicRequest rangeOf(Request request, Fields fields) {
    StartFrom from = fields.startFrom("from").orElse(StartFrom.EARLIEST);
    StartFrom until = fields.startFrom("until").orElse(StartFrom.LATEST);
    // Only beside another time does a time select events, and not just the offsets to start at.
    boolean isOpenRange = from instanceof StartFrom.At && until instanceof StartFrom.Latest;
    var limits =
        new ReadLimits(
            CHUNK_EVENTS,
            CHUNK_BYTES,
            Duration.ZERO,
            request.memory().response(),
            request.memory().request(),
            request.quota(),
            /* raw= */ false,
            /* asText= */ false);
    return new TopicRequest(
        fields.text("cluster"),
        fields.requiredText("topic"),
        from,
        Optional.of(isOpenRange ? new StartFrom.At(Long.MAX_VALUE) : until),
        Optional.empty(),
        fields.filter(),
        Optional.empty(),
        /* isPlainTextKey= */ false,
        KeyOrder.OLDEST,
        limits);
  }

  /**
   * The body of an export.
   *
   * <p>Invariant: the last byte of a record is sent only with the next record, or at the end of the
   * range. A file that was cut short is therefore malformed, even if a proxy or the client has
   * ignored that the response was aborted.
   */
  static final class Body extends EventStreamBody {
    private static final Duration MAX_WAIT = Duration.ofSeconds(10);

    private final Chunk first;
    private final ExportFormat format;
    private byte[] withheld = {};
    private boolean isComplete;

    Body(EventStream events, Chunk first, ExportFormat format) {
      super(events);
      this.first = first;
      this.format = format;
    }

    @Override
    public void writeTo(StreamOutput out) throws IOException, InterruptedException {
      byte[] ending;
      try {
        write(format.header(), out);
        write(first, out);
        while (hasMore()) {
          out.flush();
          write(requireWhole(events.next(MAX_WAIT)), out);
        }
        isComplete = events.isComplete();
        ending = isComplete ? withheld : ExportFormat.incompleteNotice("the server has ended it");
      } catch (ServiceException e) {
        ending = ExportFormat.incompleteNotice(e.getMessage());
      }
      out.write(ending, 0, ending.length);
      out.flush();
    }

    private void write(Chunk chunk, StreamOutput out) {
      for (PartitionRecords records : chunk.records()) {
        for (RecordRun run : records.runs()) {
          EventLines lines = EventLines.of(run, records, /* asText= */ false);
          for (int i = run.from(); i < run.to(); i++) {
            write(
                format.format(Arrays.copyOfRange(lines.bytes(), lines.start(i), lines.end(i))),
                out);
          }
        }
      }
    }

    private void write(byte[] record, StreamOutput out) {
      if (record.length > 0) {
        out.write(withheld, 0, withheld.length);
        out.write(record, 0, record.length - 1);
        withheld = new byte[] {record[record.length - 1], '\n'};
      }
    }

    @Override
    public boolean isComplete() {
      return isComplete;
    }
  }
}
