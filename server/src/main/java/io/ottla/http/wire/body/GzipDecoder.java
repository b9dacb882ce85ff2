package io.ottla.http.wire.body;

import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import java.util.zip.CRC32;
import java.util.zip.DataFormatException;
import java.util.zip.Inflater;

/**
 * A streaming gzip (RFC 1952) decoder that supports concatenated members and uses constant memory.
 * Not thread-safe.
 *
 * <p>{@code GZIPInputStream} would silently lose events: it reports a normal end of stream if a
 * subsequent member has a truncated or invalid header.
 */
final class GzipDecoder implements BodyDecoder {
  private static final int INPUT_BUFFER_BYTES = 8 * 1024;

  private static final int FLAG_HEADER_CRC = 1 << 1;
  private static final int FLAG_EXTRA = 1 << 2;
  private static final int FLAG_NAME = 1 << 3;
  private static final int FLAG_COMMENT = 1 << 4;
  private static final int RESERVED_FLAGS = 0xe0;

  private final ByteSource source;
  private final DecompressionLimit ratioLimit = new DecompressionLimit();
  private final Inflater inflater = new Inflater(true);
  private final CRC32 crc = new CRC32();
  private final byte[] input = new byte[INPUT_BUFFER_BYTES];
  private int position;
  private int limit;
  private boolean withinMember;

  GzipDecoder(ByteSource source) {
    this.source = source;
  }

  @Override
  public int read(byte[] buffer, int from, int length) {
    try {
      while (withinMember || beginMember()) {
        int bytesRead = inflater.inflate(buffer, from, length);
        if (bytesRead > 0) {
          crc.update(buffer, from, bytesRead);
          ratioLimit.recordDecoded(bytesRead);
          return bytesRead;
        }
        if (inflater.finished()) {
          endMember();
        } else if (inflater.needsInput()) {
          if (position == limit && !fill()) {
            throw RequestContent.incomplete();
          }
          inflater.setInput(input, position, limit - position);
          position = limit;
        } else {
          throw invalid(); // preset dictionaries are not supported
        }
      }
      return -1;
    } catch (DataFormatException e) {
      throw invalid();
    }
  }

  /** Reads the header of the next member. Returns false at the end of the body. */
  private boolean beginMember() {
    if (position == limit && !fill()) {
      return false;
    }
    if (readByte() != 0x1f || readByte() != 0x8b || readByte() != 8) {
      throw invalid();
    }
    int flags = readByte();
    if ((flags & RESERVED_FLAGS) != 0) {
      throw invalid();
    }
    skip(6); // modification time, extra flags and operating system
    if ((flags & FLAG_EXTRA) != 0) {
      skip(readByte() | readByte() << 8);
    }
    if ((flags & FLAG_NAME) != 0) {
      skipZeroTerminated();
    }
    if ((flags & FLAG_COMMENT) != 0) {
      skipZeroTerminated();
    }
    if ((flags & FLAG_HEADER_CRC) != 0) {
      skip(2);
    }
    inflater.reset();
    crc.reset();
    withinMember = true;
    return true;
  }

  private void endMember() {
    position = limit - inflater.getRemaining();
    if (readUint32() != crc.getValue()
        || readUint32() != (inflater.getBytesWritten() & 0xffff_ffffL)) {
      throw invalid();
    }
    withinMember = false;
  }

  private long readUint32() {
    return readByte() | readByte() << 8 | readByte() << 16 | (long) readByte() << 24;
  }

  private void skip(int bytes) {
    for (int i = 0; i < bytes; i++) {
      readByte();
    }
  }

  private void skipZeroTerminated() {
    int value;
    do {
      value = readByte();
    } while (value != 0);
  }

  private int readByte() {
    if (position == limit && !fill()) {
      throw RequestContent.incomplete();
    }
    return input[position++] & 0xff;
  }

  private boolean fill() {
    int bytesRead = source.read(input, 0, input.length);
    position = 0;
    limit = Math.max(0, bytesRead);
    ratioLimit.recordEncoded(limit);
    return bytesRead > 0;
  }

  private static ServiceException invalid() {
    return new ServiceException(
        ErrorCode.INVALID_GZIP, "Content-Encoding is gzip, but the body is not valid gzip data.");
  }

  @Override
  public void close() {
    inflater.end();
  }
}
