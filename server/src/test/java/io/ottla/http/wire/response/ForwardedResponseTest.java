package io.ottla.http.wire.response;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class ForwardedResponseTest {
  private static ForwardedResponse parse(String headers) throws IOException {
    return new ForwardedResponse(new ByteArrayInputStream(headers.getBytes(ISO_8859_1)), false);
  }

  @Test
  void detectsNotLeadingHeader() throws IOException {
    assertThat(parse("HTTP/1.1 503 x\r\nottla-not-leader: true\r\n\r\n").isNotLeader()).isTrue();
    assertThat(parse("HTTP/1.1 503 x\r\nRetry-After: 1\r\n\r\n").isNotLeader()).isFalse();
  }

  @Test
  void rejectsTruncatedHeaders() {
    for (String truncated : new String[] {"", "HTTP/1.1 200 OK\r\n", "HTTP/1.1 200 OK\r\nA: b"}) {
      assertThatThrownBy(() -> parse(truncated)).isInstanceOf(EOFException.class);
    }
  }

  @Test
  void rejectsOversizedHeaders() {
    String unterminated = "HTTP/1.1 503 x\r\n" + "a".repeat(100_000);

    assertThatThrownBy(() -> parse(unterminated)).hasMessageContaining("Too Large");
  }
}
