package io.ottla.state.metadata;

import io.ottla.security.authorization.Owner;

/**
 * Binds the id of an idempotent Kafka producer to an owner. These producers are not registered, so
 * the owner is encoded in the id, and any broker can check it without state. Stateless.
 *
 * <pre>{@code
 * bit 63  62  61..40             39..32                         31..0
 *     0   1   hash of the owner  low bits of the cluster number  counter
 * }</pre>
 *
 * <p>The hash is not a secret: a broker compares it with that of the authenticated principal. Two
 * given owners have the same hash with a probability of one in 2^22. Plain ids are below 2^53, so
 * they belong to no owner.
 */
public final class OwnedProducerIds {
  private static final int SERIAL_BITS = 40;
  private static final long SERIAL_MASK = (1L << SERIAL_BITS) - 1;
  private static final long OWNED_FLAG = 1L << 62;

  private OwnedProducerIds() {}

  /** Returns the id under which the owner uses a newly allocated plain id. */
  public static long bind(long plainId, Owner owner) {
    long hashBits = (owner.fingerprint() << SERIAL_BITS) & (OWNED_FLAG - 1);
    return OWNED_FLAG | hashBits | serial(plainId);
  }

  /** Returns whether the id was bound to this owner. */
  public static boolean belongsTo(long id, Owner owner) {
    return id == bind(id, owner);
  }

  /**
   * Returns the low 40 bits of a plain or bound id. They increase in allocation order within a
   * cluster.
   */
  public static long serial(long id) {
    return id & SERIAL_MASK;
  }

  static boolean isBound(long id) {
    return id >= OWNED_FLAG;
  }
}
