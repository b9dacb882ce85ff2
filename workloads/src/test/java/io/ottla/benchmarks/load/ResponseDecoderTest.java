package io.ottla.benchmarks.load;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

class ResponseDecoderTest {
  private static final String HEADERS =
      "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\nOttla-Cursor: c\r\n\r\n";
  private static final String CHUNKED =
      HEADERS.concat("3\r\nabc\r\na;x=y\r\n0123456789\r\n0\r\n\r\n");
  private static final String FIXED_LENGTH =
      "HTTP/1.1 404 Not Found\r\nContent-Length: 5\r\n\r\nab\r\nc";

  @Test
  void decodesBodyForAnyFragmentSize() throws IOException {
    for (int fragmentBytes = 1; fragmentBytes <= CHUNKED.length(); fragmentBytes++) {
      ResponseDecoder decoder = new ResponseDecoder();

      assertThat(decode(decoder, CHUNKED, fragmentBytes)).isEqualTo("abc0123456789");
      assertThat(decoder.isComplete()).isTrue();
      assertThat(decoder.status()).isEqualTo(200);
      assertThat(decoder.header("ottla-cursor")).isEqualTo("c");

      decoder.reset();
      assertThat(decode(decoder, FIXED_LENGTH, fragmentBytes)).isEqualTo("ab\r\nc");
      assertThat(decoder.isComplete()).isTrue();
      assertThat(decoder.status()).isEqualTo(404);
    }
  }

  @Test
  void rejectsResponseWithoutContentLengthOrChunkedEncoding() {
    assertThatThrownBy(() -> decode(new ResponseDecoder(), "HTTP/1.1 200 OK\r\n\r\n", 7))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("not chunked and has no Content-Length");
  }

  private static String decode(ResponseDecoder decoder, String response, int fragmentBytes)
      throws IOException {
    byte[] bytes = response.getBytes(StandardCharsets.US_ASCII);
    StringBuilder body = new StringBuilder();
    for (int from = 0; from < bytes.length; from += fragmentBytes) {
      int to = Math.min(bytes.length, from + fragmentBytes);
      decoder.feed(
          bytes,
          from,
          to,
          (buffer, begin, end) ->
              body.append(new String(buffer, begin, end - begin, StandardCharsets.US_ASCII)));
    }
    return body.toString();
  }
}
