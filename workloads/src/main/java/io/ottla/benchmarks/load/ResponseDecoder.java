package io.ottla.benchmarks.load;

import java.io.IOException;
import java.nio.charset.StandardCharsets;

/**
 * Incremental decoder for HTTP/1.1 responses with chunked or fixed-length bodies. Not thread-safe.
 */
public final class ResponseDecoder {
  private static final int MAX_HEADER_BYTES = 32_768;

  private final byte[] headerBuffer = new byte[MAX_HEADER_BYTES];
  private String headerText = "";
  private int headerBytes;
  private State state = State.HEADERS;
  private boolean chunked;
  private long bytesLeft;
  private int status;

  private enum State {
    HEADERS,
    CHUNK_HEADER,
    BODY,
    COMPLETE
  }

  /** Receives the decoded response body as it arrives. */
  @FunctionalInterface
  public interface Sink {
    /** Consumes {@code bytes[from, to)}. */
    void accept(byte[] bytes, int from, int to) throws IOException;
  }

  /** Prepares the decoder for the next response. */
  void reset() {
    state = State.HEADERS;
    headerBytes = 0;
  }

  /**
   * Decodes {@code bytes[from, to)} and passes the body bytes to the sink.
   *
   * @return the index after the last byte consumed, which is {@code to} unless the response ends
   *     earlier
   */
  int feed(byte[] bytes, int from, int to, Sink sink) throws IOException {
    int position = from;
    while (position < to && state != State.COMPLETE) {
      if (state == State.BODY) {
        int end = position + (int) Math.min(bytesLeft, to - position);
        sink.accept(bytes, position, end);
        bytesLeft -= end - position;
        position = end;
        if (bytesLeft == 0) {
          state = chunked ? State.CHUNK_HEADER : State.COMPLETE;
        }
      } else {
        appendHeaderByte(bytes[position++]);
      }
    }
    return position;
  }

  private void appendHeaderByte(byte next) throws IOException {
    if (headerBytes == MAX_HEADER_BYTES) {
      throw new IOException("response headers exceed " + MAX_HEADER_BYTES + " bytes");
    }
    headerBuffer[headerBytes++] = next;
    if (next != '\n') {
      return;
    }
    if (state == State.CHUNK_HEADER) {
      parseChunkHeader();
    } else if (headerBytes >= 4 && headerBuffer[headerBytes - 3] == '\n') {
      parseHeaders();
    }
  }

  private void parseHeaders() throws IOException {
    String text = new String(headerBuffer, 0, headerBytes, StandardCharsets.ISO_8859_1);
    if (!text.startsWith("HTTP/1.1 ")) {
      throw new IOException("not an HTTP/1.1 response: " + text.lines().findFirst().orElse(""));
    }
    status = Integer.parseInt(text.substring(9, 12));
    headerText = text;
    headerBytes = 0;
    chunked = header("transfer-encoding").contains("chunked");
    if (chunked) {
      state = State.CHUNK_HEADER;
    } else {
      String length = header("content-length");
      if (length.isEmpty()) {
        throw new IOException("response is not chunked and has no Content-Length: " + text);
      }
      bytesLeft = Long.parseLong(length);
      state = bytesLeft == 0 ? State.COMPLETE : State.BODY;
    }
  }

  /** Parses a chunk-size line, or skips the CRLF that ends the previous chunk. */
  private void parseChunkHeader() {
    String line = new String(headerBuffer, 0, headerBytes, StandardCharsets.ISO_8859_1).strip();
    headerBytes = 0;
    if (line.isEmpty()) {
      if (bytesLeft < 0) {
        state = State.COMPLETE;
      }
      return;
    }
    int extension = line.indexOf(';');
    bytesLeft = Long.parseLong(extension < 0 ? line : line.substring(0, extension), 16);
    if (bytesLeft == 0) {
      // Last chunk: the next empty line ends the response.
      bytesLeft = -1;
    } else {
      state = State.BODY;
    }
  }

  boolean isComplete() {
    return state == State.COMPLETE;
  }

  int status() {
    return status;
  }

  /**
   * Returns a header value of the latest response, or an empty string if the header is absent. The
   * name is case-insensitive.
   */
  public String header(String name) {
    for (int position = headerText.indexOf('\n') + 1;
        position > 0;
        position = headerText.indexOf('\n', position) + 1) {
      int colon = position + name.length();
      if (headerText.startsWith(":", colon)
          && headerText.regionMatches(true, position, name, 0, name.length())) {
        return headerText.substring(colon + 1, headerText.indexOf('\n', colon)).strip();
      }
    }
    return "";
  }
}
