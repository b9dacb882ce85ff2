package io.ottla.http.event;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.broker.answer.Answer;
import io.ottla.broker.answer.Refusal;
import io.ottla.broker.answer.RefusalCode;
import io.ottla.broker.poll.EventIds;
import io.ottla.broker.stream.EventStream;
import io.ottla.broker.stream.EventStream.StreamPart;
import io.ottla.broker.stream.StreamReader;
import io.ottla.http.server.StreamTaker;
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
    public void readBy(StreamReader reader) {}

    @Override
    public Answer<StreamPart> next(Duration maxWait) {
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
          ? Answer.ok(new StreamPart(List.of(), ids, List.of()))
          : Answer.refused(Refusal.of(RefusalCode.TOPIC_NOT_FOUND, "gone"));
    }

    @Override
    public void end() {}

    @Override
    public void close() {}
  }

  private static String taken(EventStream events, StreamForm form) throws Exception {
    String all = StreamTaker.all(new StreamedEvents(events, form));
    return all.substring(0, all.indexOf("topic_not_found")).replaceAll("[^\n]*$", "");
  }

  @Test
  void linesShowThatTheConnectionLivesWhileNothingHappens() throws Exception {
    assertThat(taken(new Idle("", 3), new LineForm(false, false))).isEqualTo("\n\n");
    assertThat(taken(new Idle("", 3), new LineForm(true, false))).isEqualTo("\n\n");
    assertThat(taken(new Idle("c", 2), new LineForm(true, false)))
        .isEqualTo("{\"cursor\":\"c\"}\n{\"cursor\":\"c\"}\n");
  }

  @Test
  void serverSentEventsDoSoToo() throws Exception {
    assertThat(taken(new Idle("", 3), new ServerSentForm(false)))
        .startsWith("retry: 1000\n")
        .contains(":\n\n:\n\n");
  }
}
