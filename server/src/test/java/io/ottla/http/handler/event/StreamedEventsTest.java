package io.ottla.http.handler.event;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.http.server.StreamBodyCapture;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import io.ottla.service.consumer.poll.EventIds;
import io.ottla.service.consumer.stream.EventStream;
import io.ottla.service.consumer.stream.EventStream.Chunk;
import io.ottla.service.consumer.stream.StreamReader;
import java.time.Duration;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

class StreamedEventsTest {
  /** A stream that returns no events for a given number of polls, and then fails. */
  private static final class IdleStream implements EventStream {
    private final String cursor;
    private int emptyPolls;

    IdleStream(String cursor, int emptyPolls) {
      this.cursor = cursor;
      this.emptyPolls = emptyPolls;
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
    public Chunk next(Duration maxWait) {
      EventIds ids =
          new EventIds() {
            @Override
            public byte[] start() {
              return cursor.getBytes(java.nio.charset.StandardCharsets.US_ASCII);
            }

            @Override
            public byte[] after(int index, long nextOffset) {
              throw new IllegalStateException("there are no events");
            }
          };
      if (emptyPolls-- <= 0) {
        throw new ServiceException(ErrorCode.TOPIC_NOT_FOUND, "gone");
      }
      return Chunk.empty(ids);
    }

    @Override
    public void cancel() {}

    @Override
    public void close() {}
  }

  private static String outputBeforeError(EventStream events, StreamFormat format)
      throws Exception {
    String output = StreamBodyCapture.capture(new StreamedEvents(events, format));
    return output.substring(0, output.indexOf("topic_not_found")).replaceAll("[^\n]*$", "");
  }

  @Test
  void idleNdjsonStreamSendsKeepAlives() throws Exception {
    assertThat(outputBeforeError(new IdleStream("", 3), new NdjsonFormat(false, false)))
        .isEqualTo("\n\n");
    assertThat(outputBeforeError(new IdleStream("", 3), new NdjsonFormat(true, false)))
        .isEqualTo("\n\n");
    assertThat(outputBeforeError(new IdleStream("c", 2), new NdjsonFormat(true, false)))
        .isEqualTo("{\"cursor\":\"c\"}\n{\"cursor\":\"c\"}\n");
  }

  @Test
  void idleSseStreamSendsKeepAlives() throws Exception {
    assertThat(outputBeforeError(new IdleStream("", 3), new SseFormat(false)))
        .startsWith("retry: 1000\n")
        .contains(":\n\n:\n\n");
  }
}
