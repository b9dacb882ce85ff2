package io.ottla.http.wire.response;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class ForwardedResponseTest {
  private static ForwardedResponse of(String head) throws IOException {
    return new ForwardedResponse(new ByteArrayInputStream(head.getBytes(ISO_8859_1)));
  }

  @Test
  void aNodeThatDoesNotLeadSaysSo() throws IOException {
    assertThat(of("HTTP/1.1 503 x\r\nottla-not-leading: true\r\n\r\n").isNotLeading()).isTrue();
    assertThat(of("HTTP/1.1 503 x\r\nRetry-After: 1\r\n\r\n").isNotLeading()).isFalse();
  }

  @Test
  void anAnswerWhoseHeadEndsTooEarlyIsNone() {
    for (String half : new String[] {"", "HTTP/1.1 200 OK\r\n", "HTTP/1.1 200 OK\r\nA: b"}) {
      assertThatThrownBy(() -> of(half)).isInstanceOf(EOFException.class);
    }
  }

  @Test
  void aHeadWithoutAnEndIsNotKept() {
    String endless = "HTTP/1.1 200 OK\r\n" + "a".repeat(100_000);

    assertThatThrownBy(() -> of(endless)).hasMessageContaining("does not end");
  }
}
