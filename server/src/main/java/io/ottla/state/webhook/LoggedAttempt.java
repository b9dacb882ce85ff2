package io.ottla.state.webhook;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ottla.platform.codec.BinaryCodec;
import io.ottla.platform.codec.StandardCodecs;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/**
 * One request to a webhook's endpoint. Immutable.
 *
 * <pre>{@code
 * long endedAtNanos | long offset | short status | int durationMs | int delivery | int checksum
 * | short length | eventId (UTF-8) | short length | detail (UTF-8)               big-endian
 * }</pre>
 *
 * @param endedAtNanos when the request ended, in nanoseconds since the epoch
 * @param offset the event's offset, or {@link #TEST_OFFSET}
 * @param status the HTTP status, or 0 if there was no response
 * @param delivery the number of the delivery, starting at 1
 * @param checksum the last part of the event's uid
 * @param eventId the id with which the event was published, or an empty string
 * @param detail the start of the response body, or why there was no response
 */
public record LoggedAttempt(
    long endedAtNanos,
    long offset,
    int status,
    int durationMs,
    int delivery,
    int checksum,
    String eventId,
    String detail) {
  /** The offset of a test message, which is not an event. */
  public static final long TEST_OFFSET = -1;

  /** The length to which {@code eventId} and {@code detail} are truncated. */
  public static final int MAX_TEXT_CHARS = 256;

  /** Hand-written, because a webhook has an attempt for each event. */
  public static final BinaryCodec<LoggedAttempt> CODEC =
      BinaryCodec.of(
          LoggedAttempt.class,
          (attempt, out) -> out.putBytes(ByteBuffer.wrap(attempt.toBytes())),
          in -> readFrom(StandardCodecs.readSlice(in)));

  // Each new attempt passes over the whole log, so that must allocate nothing.
  private static final VarHandle SHORTS =
      MethodHandles.byteArrayViewVarHandle(short[].class, ByteOrder.BIG_ENDIAN);

  private static final VarHandle LONGS =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

  /** The size of the fields before the first length. */
  private static final int FIXED_BYTES = 2 * Long.BYTES + Short.BYTES + 3 * Integer.BYTES;

  public LoggedAttempt {
    eventId = eventId.substring(0, Math.min(eventId.length(), MAX_TEXT_CHARS));
    detail = detail.substring(0, Math.min(detail.length(), MAX_TEXT_CHARS));
  }

  /** Returns whether the endpoint accepted the request. */
  public boolean succeeded() {
    return status / 100 == 2;
  }

  /** Serializes this attempt. */
  public byte[] toBytes() {
    byte[] idBytes = eventId.getBytes(UTF_8);
    byte[] detailBytes = detail.getBytes(UTF_8);
    ByteBuffer out =
        ByteBuffer.allocate(FIXED_BYTES + 2 * Short.BYTES + idBytes.length + detailBytes.length);
    out.putLong(endedAtNanos).putLong(offset).putShort((short) status);
    out.putInt(durationMs).putInt(delivery).putInt(checksum);
    out.putShort((short) idBytes.length).put(idBytes);
    out.putShort((short) detailBytes.length).put(detailBytes);
    return out.array();
  }

  /**
   * Reads the output of {@link #toBytes}, and advances the buffer past it.
   *
   * @throws java.nio.BufferUnderflowException if the buffer ends too early
   */
  public static LoggedAttempt readFrom(ByteBuffer in) {
    return new LoggedAttempt(
        in.getLong(),
        in.getLong(),
        in.getShort(),
        in.getInt(),
        in.getInt(),
        in.getInt(),
        readText(in),
        readText(in));
  }

  private static String readText(ByteBuffer in) {
    byte[] bytes = new byte[Short.toUnsignedInt(in.getShort())];
    in.get(bytes);
    return new String(bytes, UTF_8);
  }

  /** Returns the position after the serialized attempt that starts at the given position. */
  static int endOf(byte[] attempts, int position) {
    int idPosition = position + FIXED_BYTES;
    int detailPosition = idPosition + Short.BYTES + (short) SHORTS.get(attempts, idPosition);
    return detailPosition + Short.BYTES + (short) SHORTS.get(attempts, detailPosition);
  }

  /** Returns the {@link #endedAtNanos} of the serialized attempt at a position. */
  static long endedAtNanos(byte[] attempts, int position) {
    return (long) LONGS.get(attempts, position);
  }
}
