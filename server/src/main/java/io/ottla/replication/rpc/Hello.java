package io.ottla.replication.rpc;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * The first frame of each connection, which selects a service and negotiates the protocol version.
 * Immutable.
 *
 * <h2>Format</h2>
 *
 * <pre>{@code
 * magic "OTPR" i32 | min version u16 | max version u16 | service name in UTF-8
 * }</pre>
 *
 * The response is the negotiated version (u16). A rolling upgrade requires that the version ranges
 * of the two builds overlap.
 *
 * @param minVersion the lowest protocol version that the client supports, inclusive
 * @param maxVersion the highest protocol version that the client supports, inclusive
 */
record Hello(int minVersion, int maxVersion, String service) {
  static final int KIND = 1;

  /** Maximum body size, which bounds what is read from a peer before a valid hello. */
  static final int MAX_BODY_BYTES = 512;

  static final int MIN_VERSION = 20;
  static final int MAX_VERSION = 20;

  private static final int MAGIC = 0x4f545052;
  private static final int FIXED_BYTES = 8;

  static Hello forService(String service) {
    return new Hello(MIN_VERSION, MAX_VERSION, service);
  }

  Frame toFrame() {
    byte[] name = service.getBytes(UTF_8);
    Frame frame = Frame.allocate(KIND, FIXED_BYTES + name.length);
    frame.body().putInt(MAGIC).putShort((short) minVersion).putShort((short) maxVersion).put(name);
    return frame;
  }

  static Hello parse(Frame frame) throws IOException {
    ByteBuffer body = frame.body();
    if (frame.kind() != KIND || body.remaining() < FIXED_BYTES || body.getInt() != MAGIC) {
      throw new IOException("invalid hello frame");
    }
    int minVersion = Short.toUnsignedInt(body.getShort());
    int maxVersion = Short.toUnsignedInt(body.getShort());
    return new Hello(minVersion, maxVersion, UTF_8.decode(body).toString());
  }

  /**
   * Returns the highest protocol version that both sides support.
   *
   * @throws IOException if there is no common version
   */
  int negotiateVersion() throws IOException {
    int version = Math.min(maxVersion, MAX_VERSION);
    if (version < Math.max(minVersion, MIN_VERSION)) {
      throw new IOException(
          ("this node supports protocol versions %d to %d, but the caller supports %d to %d:"
                  + " upgrade the older node")
              .formatted(MIN_VERSION, MAX_VERSION, minVersion, maxVersion));
    }
    return version;
  }

  static Frame response(int version) {
    Frame frame = Frame.allocate(KIND, Short.BYTES);
    frame.body().putShort((short) version);
    return frame;
  }
}
