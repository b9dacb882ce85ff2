package io.ottla.client.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.ottla.client.Header;
import io.ottla.client.consumer.ReadRequest;
import io.ottla.client.producer.ProducerRecord;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class Utf8Test {
  @Test
  void textWithAnUnpairedSurrogateIsRejected() {
    String emoji = Character.toString(0x1F600);
    assertThat(Utf8.encode(emoji)).hasSize(4);

    for (String half : new String[] {emoji.substring(0, 1), emoji.substring(1)}) {
      assertThatIllegalArgumentException().isThrownBy(() -> ProducerRecord.ofJson("t", half, "1"));
      assertThatIllegalArgumentException()
          .isThrownBy(() -> ProducerRecord.ofJson("t", null, '"' + half + '"'));
      assertThatIllegalArgumentException().isThrownBy(() -> Header.of("name", half));
      assertThatIllegalArgumentException()
          .isThrownBy(() -> new ReadRequest(null, "t", 1, 1, Duration.ZERO).withKey(half));
      assertThatIllegalArgumentException()
          .isThrownBy(() -> Request.get("events").query("key", half));
    }
  }
}
