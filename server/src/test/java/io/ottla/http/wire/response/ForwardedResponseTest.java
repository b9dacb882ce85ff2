package io.ottla.http.wire.response;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.platform.http.OutboundConnection;
import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import org.apache.hc.core5.http.MessageConstraintException;
import org.apache.hc.core5.http.message.BasicClassicHttpRequest;
import org.junit.jupiter.api.Test;

class ForwardedResponseTest {
  private static ForwardedResponse parse(String headers) throws IOException {
    var socket =
        new Socket() {
          @Override
          public InputStream getInputStream() {
            return new ByteArrayInputStream(headers.getBytes(ISO_8859_1));
          }
        };
    return new ForwardedResponse(
        new OutboundConnection(socket), new BasicClassicHttpRequest("GET", "/"));
  }

  @Test
  void detectsNotLeadingHeader() throws IOException {
    assertThat(parse("HTTP/1.1 503 x\r\nottla-not-leader: true\r\n\r\n").isNotLeader()).isTrue();
    assertThat(parse("HTTP/1.1 503 x\r\nRetry-After: 1\r\n\r\n").isNotLeader()).isFalse();
  }

  @Test
  void rejectsTruncatedHeaders() {
    for (String truncated : new String[] {"", "HTTP/1.1 200 OK\r\n", "HTTP/1.1 200 OK\r\nA: b"}) {
      assertThatThrownBy(() -> parse(truncated)).hasCauseInstanceOf(EOFException.class);
    }
  }

  @Test
  void rejectsOversizedHeaders() {
    String unterminated = "HTTP/1.1 503 x\r\n" + "a".repeat(100_000);

    assertThatThrownBy(() -> parse(unterminated))
        .hasCauseInstanceOf(MessageConstraintException.class);
  }
}
