package io.ottla.benchmarks.load;

import java.io.IOException;
import java.nio.charset.StandardCharsets;

/**
 * Removes the head and the framing from HTTP/1.1 answers, whose bodies are chunked, or of known
 * length. One owner at a time.
 */
public final class AnswerDecoder {
  private static final int MAX_HEAD_BYTES = 32_768;

  private final byte[] head = new byte[MAX_HEAD_BYTES];
  private String headText = "";
  private int headBytes;
  private State state = State.HEAD;
  private boolean chunked;
  private long bytesLeft;
  private int status;

  private enum State {
    HEAD,
    CHUNK_HEAD,
    BODY,
    COMPLETE
  }

  /** A receiver of a body, piece by piece. */
  @FunctionalInterface
  public interface Sink {
    /** Takes the bytes from {@code from} up to, not including, {@code to}. */
    void take(byte[] bytes, int from, int to) throws IOException;
  }

  /** Prepares for the next answer. */
  void reset() {
    state = State.HEAD;
    headBytes = 0;
  }

  /**
   * Decodes bytes and returns the index at which it stopped. This is {@code to}, unless the answer
   * is complete before.
   */
  int feed(byte[] bytes, int from, int to, Sink sink) throws IOException {
    int at = from;
    while (at < to && state != State.COMPLETE) {
      if (state == State.BODY) {
        int end = at + (int) Math.min(bytesLeft, to - at);
        sink.take(bytes, at, end);
        bytesLeft -= end - at;
        at = end;
        if (bytesLeft == 0) {
          state = chunked ? State.CHUNK_HEAD : State.COMPLETE;
        }
      } else {
        takeHeadByte(bytes[at++]);
      }
    }
    return at;
  }

  private void takeHeadByte(byte next) throws IOException {
    if (headBytes == MAX_HEAD_BYTES) {
      throw new IOException("an answer's head is longer than " + MAX_HEAD_BYTES + " bytes");
    }
    head[headBytes++] = next;
    if (next != '\n') {
      return;
    }
    if (state == State.CHUNK_HEAD) {
      parseChunkHead();
    } else if (headBytes >= 4 && head[headBytes - 3] == '\n') {
      parseHead();
    }
  }

  private void parseHead() throws IOException {
    String text = new String(head, 0, headBytes, StandardCharsets.ISO_8859_1);
    if (!text.startsWith("HTTP/1.1 ")) {
      throw new IOException("not an HTTP/1.1 answer: " + text.lines().findFirst().orElse(""));
    }
    status = Integer.parseInt(text.substring(9, 12));
    headText = text;
    headBytes = 0;
    chunked = header("transfer-encoding").contains("chunked");
    if (chunked) {
      state = State.CHUNK_HEAD;
    } else {
      String length = header("content-length");
      if (length.isEmpty()) {
        throw new IOException("an answer that is neither chunked nor of known length: " + text);
      }
      bytesLeft = Long.parseLong(length);
      state = bytesLeft == 0 ? State.COMPLETE : State.BODY;
    }
  }

  /** Parses the line before a chunk. Skips the empty line that ends the previous chunk. */
  private void parseChunkHead() {
    String line = new String(head, 0, headBytes, StandardCharsets.ISO_8859_1).strip();
    headBytes = 0;
    if (line.isEmpty()) {
      if (bytesLeft < 0) {
        state = State.COMPLETE;
      }
      return;
    }
    int extension = line.indexOf(';');
    bytesLeft = Long.parseLong(extension < 0 ? line : line.substring(0, extension), 16);
    if (bytesLeft == 0) {
      // The last chunk: one more empty line ends the answer.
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

  /** Returns a header of the latest answer; empty if there is none. */
  public String header(String name) {
    for (int at = headText.indexOf('\n') + 1; at > 0; at = headText.indexOf('\n', at) + 1) {
      int colon = at + name.length();
      if (headText.startsWith(":", colon)
          && headText.regionMatches(true, at, name, 0, name.length())) {
        return headText.substring(colon + 1, headText.indexOf('\n', colon)).strip();
      }
    }
    return "";
  }
}
