package io.ottla.state.producer;

import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;

/**
 * The first 96 bits of the SHA-256 hash of an event id or an idempotency key. With a billion ids in
 * a window, a new one has the hash of another once in 10^19 times. Even then, it is taken for a
 * retry only if its checksum is equal too. Immutable.
 *
 * @param high the first 64 bits; never 0
 * @param extension the next 32 bits, apart from reserved values. Feature level 1 does not have them
 */
public record IdHash(long high, int extension) {
  /** Stands for any extension. */
  public static final int NO_EXTENSION = 0;

  /** An extension that no id has. */
  public static final int RESERVED_EXTENSION = 1;

  /** Returns the hash of an id. */
  public static IdHash of(byte[] id) {
    return of(id, newDigest());
  }

  /** Like {@link #of(byte[])}, with the result of {@link #newDigest}, which can be used again. */
  public static IdHash of(byte[] id, MessageDigest sha256) {
    ByteBuffer digest = ByteBuffer.wrap(sha256.digest(id));
    long high = digest.getLong();
    int extension = digest.getInt();
    boolean isReserved = extension == NO_EXTENSION || extension == RESERVED_EXTENSION;
    return new IdHash(high == 0 ? ~high : high, isReserved ? ~extension : extension);
  }

  public static MessageDigest newDigest() {
    try {
      return MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every Java platform provides SHA-256", e);
    }
  }

  /** Returns whether two extensions may be those of one id. */
  public static boolean mayMatch(int extension, int other) {
    return extension == other || extension == NO_EXTENSION || other == NO_EXTENSION;
  }
}
