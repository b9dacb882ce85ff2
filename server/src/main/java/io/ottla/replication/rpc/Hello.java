package io.ottla.replication.rpc;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * The first frame of each connection, which says what is spoken on it. Immutable.
 *
 * <h2>Bytes</h2>
 *
 * <pre>{@code
 * magic "OTPR" i32 | oldest protocol u16 | newest protocol u16 | the service's name in UTF-8
 * }</pre>
 *
 * The answer is the protocol that both ends speak from now on, as u16. A rolling upgrade requires
 * that the version ranges of the two builds overlap.
 *
 * @param oldest the oldest protocol that the caller speaks
 * @param newest the newest protocol that the caller speaks
 */
record Hello(int oldest, int newest, String service) {
  static final int KIND = 1;

  /** The longest body. Nothing longer is read from somebody who has not said hello. */
  static final int LIMIT_BYTES = 512;

  static final int OLDEST = 3;
  static final int NEWEST = 3;

  private static final int MAGIC = 0x4f545052;
  private static final int FIXED_BYTES = 8;

  static Hello to(String service) {
    return new Hello(OLDEST, NEWEST, service);
  }

  Frame toFrame() {
    byte[] name = service.getBytes(UTF_8);
    Frame frame = Frame.allocate(KIND, FIXED_BYTES + name.length);
    frame.body().putInt(MAGIC).putShort((short) oldest).putShort((short) newest).put(name);
    return frame;
  }

  static Hello of(Frame frame) throws IOException {
    ByteBuffer body = frame.body();
    if (frame.kind() != KIND || body.remaining() < FIXED_BYTES || body.getInt() != MAGIC) {
      throw new IOException("this is no hello of a node");
    }
    int oldest = Short.toUnsignedInt(body.getShort());
    int newest = Short.toUnsignedInt(body.getShort());
    return new Hello(oldest, newest, UTF_8.decode(body).toString());
  }

  /** Returns the newest protocol that both ends speak. */
  int common() throws IOException {
    int common = Math.min(newest, NEWEST);
    if (common < Math.max(oldest, OLDEST)) {
      throw new IOException(
          "this node speaks the protocols %d to %d, the caller %d to %d: upgrade the older one"
              .formatted(OLDEST, NEWEST, oldest, newest));
    }
    return common;
  }

  static Frame answer(int protocol) {
    Frame frame = Frame.allocate(KIND, Short.BYTES);
    frame.body().putShort((short) protocol);
    return frame;
  }
}
