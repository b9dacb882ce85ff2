package io.ottla.replication.rpc;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * A request or response between two nodes. Not thread-safe.
 *
 * <h2>Format</h2>
 *
 * <pre>{@code
 * body length i32 | kind u8 | crc32c of the body i32 | body
 * }</pre>
 *
 * The length is validated before the body is allocated, and the checksum before the body is used.
 * The checksum is needed because the TCP checksum misses some corruption and TLS is optional on
 * private networks.
 */
public final class Frame {
  /** The kind of an error response, whose body is a UTF-8 error message. */
  static final int ERROR_KIND = 0;

  private static final int MIN_LIMIT_BYTES = 8 << 20;
  private static final int MAX_LIMIT_BYTES = 1 << 30;
  private static final int HEAP_DIVISOR = 7;

  private static final int HEADER_BYTES = 9;
  private static final int MAX_KIND = 255;

  private final int kind;

  /** The header and the body. The header is written when the frame is sent. */
  private final byte[] bytes;

  private Frame(int kind, byte[] bytes) {
    this.kind = kind;
    this.bytes = bytes;
  }

  /** Thrown after the header of an oversized frame has been read. */
  static final class TooLargeException extends IOException {
    private static final long serialVersionUID = 1L;

    final int bodyBytes;

    TooLargeException(int bodyBytes, int maxBodyBytes) {
      super(
          "a message of %s bytes exceeds the receiving node's limit of %s bytes"
              .formatted(bodyBytes, maxBodyBytes));
      this.bodyBytes = bodyBytes;
    }
  }

  /** Returns the size of the largest body that this process accepts. */
  static int maxBodyBytes() {
    return maxBodyBytes(Runtime.getRuntime().maxMemory());
  }

  /**
   * Returns the size of the largest body that a node accepts: a seventh of its heap, between 8 MiB
   * and 1 GiB. The limit grows with the heap because the state that messages describe does.
   */
  public static int maxBodyBytes(long heapBytes) {
    return Math.clamp(heapBytes / HEAP_DIVISOR, MIN_LIMIT_BYTES, MAX_LIMIT_BYTES);
  }

  /**
   * Allocates a frame whose body the caller then fills through {@link #body}.
   *
   * @param kind a service-defined message type from 1 to 255
   */
  public static Frame allocate(int kind, int bodyBytes) {
    if (kind < ERROR_KIND || kind > MAX_KIND) {
      throw new IllegalArgumentException("invalid frame kind: " + kind);
    }
    return new Frame(kind, new byte[Math.addExact(HEADER_BYTES, bodyBytes)]);
  }

  public static Frame of(int kind, byte[] body) {
    Frame frame = allocate(kind, body.length);
    frame.body().put(body);
    return frame;
  }

  static Frame error(String reason) {
    return of(ERROR_KIND, reason.getBytes(UTF_8));
  }

  public int kind() {
    return kind;
  }

  /** Returns a new writable view of the entire body. */
  public ByteBuffer body() {
    return ByteBuffer.wrap(bytes, HEADER_BYTES, bytes.length - HEADER_BYTES).slice();
  }

  int bodyBytes() {
    return bytes.length - HEADER_BYTES;
  }

  String text() {
    return UTF_8.decode(body()).toString();
  }

  private static int checksum(byte[] bytes) {
    CRC32C checksum = new CRC32C();
    checksum.update(bytes, HEADER_BYTES, bytes.length - HEADER_BYTES);
    return (int) checksum.getValue();
  }

  void write(OutputStream out) throws IOException {
    ByteBuffer.wrap(bytes)
        .putInt(bytes.length - HEADER_BYTES)
        .put((byte) kind)
        .putInt(checksum(bytes));
    out.write(bytes);
    out.flush();
  }

  /**
   * Reads the next frame.
   *
   * @param maxBodyBytes the maximum accepted body size
   * @throws java.io.EOFException if the stream ends before the frame is complete
   * @throws TooLargeException if the body is too large; it is left in the stream
   * @throws IOException if the frame is corrupt, after which the stream is unusable
   */
  static Frame read(DataInputStream in, int maxBodyBytes) throws IOException {
    int length = in.readInt();
    int kind = in.readUnsignedByte();
    int expectedChecksum = in.readInt();
    if (length < 0) {
      throw new IOException("invalid frame size of " + length + " bytes");
    }
    if (length > maxBodyBytes) {
      throw new TooLargeException(length, maxBodyBytes);
    }
    byte[] bytes = new byte[HEADER_BYTES + length];
    in.readFully(bytes, HEADER_BYTES, length);
    if (checksum(bytes) != expectedChecksum) {
      throw new IOException("checksum mismatch in a frame of " + length + " bytes");
    }
    return new Frame(kind, bytes);
  }
}
