package io.ottla.http.handler.event;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.http.file.ExportFormat;
import io.ottla.http.server.StreamBodyCapture;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import io.ottla.service.consumer.poll.PollResult.NamedPartition;
import io.ottla.service.consumer.poll.PollResult.Skipped;
import io.ottla.service.consumer.stream.EventStream;
import io.ottla.service.consumer.stream.EventStream.Chunk;
import io.ottla.service.consumer.stream.StreamReader;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

/** Tests that an export that was cut short cannot look complete. */
class GetExportTest {
  private static final ExportFormat CSV = new ExportFormat.Csv("key");

  private static final EventStream.Chunk FIRST = EventStream.Chunk.empty(null);

  /** What a decoder makes of a byte that is not UTF-8. */
  private static final String NOT_UTF_8 = "\ufffd";

  /** A range that is complete after one chunk. */
  private static final class OneChunk implements EventStream {
    private final Supplier<List<Skipped>> gaps;
    private long filterErrors;
    private boolean isComplete;

    OneChunk(Supplier<List<Skipped>> gaps) {
      this.gaps = gaps;
    }

    @Override
    public Chunk next(Duration maxWait) {
      isComplete = true;
      return new Chunk(List.of(), null, gaps.get(), filterErrors);
    }

    @Override
    public boolean isComplete() {
      return isComplete;
    }

    @Override
    public String cluster() {
      return "c1";
    }

    @Override
    public OptionalLong consumerId() {
      return OptionalLong.empty();
    }

    @Override
    public void attachReader(StreamReader reader) {}

    @Override
    public void cancel() {}

    @Override
    public void close() {}
  }

  @Test
  void onlyTheEndOfTheRangeCompletesTheLastRecord() throws Exception {
    var whole = new GetExport.Body(new OneChunk(List::of), FIRST, CSV);
    var stopped = new GetExport.Body(new OneChunk(List::of), FIRST, CSV);
    stopped.end();

    assertThat(StreamBodyCapture.capture(whole)).isEqualTo("\"key\"\n");
    assertThat(StreamBodyCapture.capture(stopped))
        .startsWith("\"key\n" + NOT_UTF_8 + "The export is incomplete");
    assertThat(whole.isComplete()).isTrue();
    assertThat(stopped.isComplete()).isFalse();
  }

  @Test
  void aGapAbortsTheExportEvenInItsLastChunk() throws Exception {
    var body =
        new GetExport.Body(
            new OneChunk(() -> List.of(new Skipped(new NamedPartition("t", 0), 0, 5))), FIRST, CSV);

    assertThat(StreamBodyCapture.capture(body))
        .isEqualTo(
            "\"key\n"
                + NOT_UTF_8
                + "The export is incomplete: events were deleted before they were read\n");
    assertThat(body.isComplete()).isFalse();
  }

  @Test
  void aFilterErrorAbortsTheExport() throws Exception {
    var events = new OneChunk(List::of);
    events.filterErrors = 1;
    var body = new GetExport.Body(events, FIRST, CSV);

    assertThat(StreamBodyCapture.capture(body))
        .contains("incomplete: the filter failed on an event");
    assertThat(body.isComplete()).isFalse();
  }

  @Test
  void anErrorCannotCloseTheLastCell() throws Exception {
    var body =
        new GetExport.Body(
            new OneChunk(() -> {
              throw new ServiceException(ErrorCode.TOPIC_NOT_FOUND, "\"t\" is gone");
            }),
            FIRST,
            CSV);

    assertThat(StreamBodyCapture.capture(body)).containsOnlyOnce("\"").contains("'t' is gone");
    assertThat(body.isComplete()).isFalse();
  }
}
