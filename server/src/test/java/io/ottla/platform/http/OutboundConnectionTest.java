package io.ottla.platform.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.ottla.testkit.Seeds;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Socket;
import java.util.Random;
import org.apache.hc.core5.http.ClassicHttpRequest;
import org.apache.hc.core5.http.ClassicHttpResponse;
import org.apache.hc.core5.http.message.BasicClassicHttpRequest;
import org.junit.jupiter.api.Test;

class OutboundConnectionTest {
  private final ByteArrayOutputStream sent = new ByteArrayOutputStream();
  private final ClassicHttpRequest request =
      new BasicClassicHttpRequest("GET", null, null, "//a/../%7e?b=|");

  @Test
  void targetAndHeaderBytesPassUnchanged() throws IOException {
    String value = "\u00e2\u0082\u00ac"; // the UTF-8 bytes of the euro sign
    OutboundConnection connection = receiving("HTTP/1.1 204 x\r\nKey: " + value + "\r\n\r\n");
    request.addHeader("Key", value);

    connection.send(request);

    assertThat(sent.toString(ISO_8859_1))
        .isEqualTo("GET //a/../%7e?b=| HTTP/1.1\r\nKey: " + value + "\r\n\r\n");
    assertThat(connection.receiveHead(100).getFirstHeader("Key").getValue()).isEqualTo(value);
  }

  @Test
  void damagedResponseCausesOnlyAnIoException() {
    Random random = new Random(Seeds.current());
    String[] responses = {
      """
      HTTP/1.1 100 x\r
      \r
      HTTP/1.1 200 OK\r
      Connection: keep-alive, a\r
      Content-Length: 2\r
      \r
      ab\
      """,
      """
      HTTP/1.1 500 x\r
      A: b\r
       c\r
      Transfer-Encoding: chunked\r
      \r
      2;x\r
      ab\r
      0\r
      T: u\r
      \r
      """
    };
    String replacements = "\r\n\0 \t:;,\"-./019f\u00ff";
    for (int i = 0; i < 5000; i++) {
      var text = new StringBuilder(responses[i % responses.length]);
      for (int edit = random.nextInt(3); edit >= 0; edit--) {
        int position = random.nextInt(text.length());
        char replacement = replacements.charAt(random.nextInt(replacements.length()));
        text.replace(
            position,
            position + random.nextInt(4),
            String.valueOf(replacement).repeat(random.nextInt(3)));
      }

      Throwable failure = catchThrowable(() -> readResponse(receiving(text.toString())));

      if (failure != null) {
        assertThat(failure).as("%s", text).isInstanceOf(IOException.class);
      }
    }
  }

  private void readResponse(OutboundConnection connection) throws IOException {
    ClassicHttpResponse response = connection.receiveHead(1000);
    var _ = OutboundConnection.isPersistent(request, response);
    connection.openBody(request, response, 1000).transferTo(OutputStream.nullOutputStream());
  }

  private OutboundConnection receiving(String response) throws IOException {
    return new OutboundConnection(
        new Socket() {
          @Override
          public InputStream getInputStream() {
            return new ByteArrayInputStream(response.getBytes(ISO_8859_1));
          }

          @Override
          public OutputStream getOutputStream() {
            return sent;
          }
        });
  }
}
