package io.ottla.replication.rpc;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * One request or one answer between two nodes. One owner at a time.
 *
 * <h2>Bytes</h2>
 *
 * <pre>{@code
 * body length i32 | kind u8 | crc32c of the body i32 | body
 * }</pre>
 *
 * The length is checked before memory is taken for the body, and the checksum before anybody reads
 * the body. TCP's own checksum misses some damage, and private networks may do without TLS.
 */
public final class Frame {
  /** The kind of an answer that says why there is no other: the body is a sentence. */
  static final int REFUSAL = 0;

  private static final int HEADER_BYTES = 9;
  private static final int MAX_KIND = 255;

  private final int kind;

  /** The header and the body. The header is written when the frame is sent. */
  private final byte[] bytes;

  private Frame(int kind, byte[] bytes) {
    this.kind = kind;
    this.bytes = bytes;
  }

  /**
   * Returns a frame whose body is still to be written, by {@link #body}.
   *
   * @param kind from 1 to 255; each service gives them a meaning
   */
  public static Frame allocate(int kind, int bodyBytes) {
    if (kind < REFUSAL || kind > MAX_KIND) {
      throw new IllegalArgumentException("no kind of frame: " + kind);
    }
    return new Frame(kind, new byte[Math.addExact(HEADER_BYTES, bodyBytes)]);
  }

  public static Frame of(int kind, byte[] body) {
    Frame frame = allocate(kind, body.length);
    frame.body().put(body);
    return frame;
  }

  static Frame refusal(String reason) {
    return of(REFUSAL, reason.getBytes(UTF_8));
  }

  public int kind() {
    return kind;
  }

  /** Returns the whole body. Changes go into the frame. */
  public ByteBuffer body() {
    return ByteBuffer.wrap(bytes, HEADER_BYTES, bytes.length - HEADER_BYTES).slice();
  }

  int bodyBytes() {
    return bytes.length - HEADER_BYTES;
  }

  String text() {
    return UTF_8.decode(body()).toString();
  }

  private static int sum(byte[] bytes) {
    CRC32C checksum = new CRC32C();
    checksum.update(bytes, HEADER_BYTES, bytes.length - HEADER_BYTES);
    return (int) checksum.getValue();
  }

  void write(OutputStream out) throws IOException {
    ByteBuffer.wrap(bytes).putInt(bytes.length - HEADER_BYTES).put((byte) kind).putInt(sum(bytes));
    out.write(bytes);
    out.flush();
  }

  /**
   * Reads the next frame.
   *
   * @param limitBytes the longest body that is accepted
   * @throws java.io.EOFException if the stream ends before the frame does
   * @throws IOException if the body is too long or damaged; nothing else can be read then
   */
  static Frame read(DataInputStream in, int limitBytes) throws IOException {
    int length = in.readInt();
    int kind = in.readUnsignedByte();
    int sum = in.readInt();
    if (length < 0 || length > limitBytes) {
      throw new IOException("a frame of " + length + " bytes, at most " + limitBytes + " may come");
    }
    byte[] bytes = new byte[HEADER_BYTES + length];
    in.readFully(bytes, HEADER_BYTES, length);
    if (sum(bytes) != sum) {
      throw new IOException("a frame of " + length + " bytes arrived damaged");
    }
    return new Frame(kind, bytes);
  }
}
