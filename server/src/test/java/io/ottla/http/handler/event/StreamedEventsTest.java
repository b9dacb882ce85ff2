package io.ottla.http.handler.event;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.http.server.StreamTaker;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.consumer.poll.EventIds;
import io.ottla.service.consumer.stream.EventStream;
import io.ottla.service.consumer.stream.EventStream.Chunk;
import io.ottla.service.consumer.stream.StreamReader;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

class StreamedEventsTest {
  /** Nothing happens for some time, and then it fails. */
  private static final class Idle implements EventStream {
    private final String place;
    private int silences;

    Idle(String place, int silences) {
      this.place = place;
      this.silences = silences;
    }

    @Override
    public OptionalLong consumerId() {
      return OptionalLong.empty();
    }

    @Override
    public void attachReader(StreamReader reader) {}

    @Override
    public ServiceResult<Chunk> next(Duration maxWait) {
      EventIds ids =
          new EventIds() {
            @Override
            public byte[] start() {
              return place.getBytes(java.nio.charset.StandardCharsets.US_ASCII);
            }

            @Override
            public byte[] after(int index, long nextOffset) {
              throw new IllegalStateException("there are no events");
            }
          };
      return silences-- > 0
          ? ServiceResult.ok(new Chunk(List.of(), ids, List.of()))
          : ServiceResult.rejected(ServiceError.of(ErrorCode.TOPIC_NOT_FOUND, "gone"));
    }

    @Override
    public void cancel() {}

    @Override
    public void close() {}
  }

  private static String taken(EventStream events, StreamFormat form) throws Exception {
    String all = StreamTaker.all(new StreamedEvents(events, form));
    return all.substring(0, all.indexOf("topic_not_found")).replaceAll("[^\n]*$", "");
  }

  @Test
  void linesShowThatTheConnectionLivesWhileNothingHappens() throws Exception {
    assertThat(taken(new Idle("", 3), new NdjsonFormat(false, false))).isEqualTo("\n\n");
    assertThat(taken(new Idle("", 3), new NdjsonFormat(true, false))).isEqualTo("\n\n");
    assertThat(taken(new Idle("c", 2), new NdjsonFormat(true, false)))
        .isEqualTo("{\"cursor\":\"c\"}\n{\"cursor\":\"c\"}\n");
  }

  @Test
  void serverSentEventsDoSoToo() throws Exception {
    assertThat(taken(new Idle("", 3), new SseFormat(false)))
        .startsWith("retry: 1000\n")
        .contains(":\n\n:\n\n");
  }
}
