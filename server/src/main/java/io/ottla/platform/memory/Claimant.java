package io.ottla.platform.memory;

import java.util.Optional;

/**
 * The owner for whom a transient resource is held, and how much of it that owner may hold.
 * Immutable.
 *
 * @param owner identifies the account. Claimants with the same owner share it
 * @param percent the part of a resource that the owner may hold, from 1 to 100. It applies to what
 *     other owners leave of a {@link MemoryPool}, and to all permits of a {@link FairPermits}
 * @param endUser identifies one of the end users that share the account, each of whom may hold one
 *     permit; empty for other owners
 */
public record Claimant(String owner, int percent, Optional<String> endUser) {
  /** The server's own tasks, and the only owner of a server without authentication. */
  public static final Claimant UNRESTRICTED = new Claimant("unrestricted", 100);

  /** All clients that have not authenticated, or have no permissions. */
  public static final Claimant UNAUTHENTICATED = new Claimant("unauthenticated", 25);

  private static final ScopedValue<Claimant> CURRENT = ScopedValue.newInstance();

  /** Validates the percentage. */
  public Claimant {
    if (percent < 1 || percent > 100) {
      throw new IllegalArgumentException("the percentage must be from 1 to 100: " + percent);
    }
  }

  /** Creates the claimant of an owner that has an account of its own. */
  public Claimant(String owner, int percent) {
    this(owner, percent, Optional.empty());
  }

  /** Returns the claimant whose request this thread serves, or else {@link #UNRESTRICTED}. */
  public static Claimant current() {
    return CURRENT.orElse(UNRESTRICTED);
  }

  /** Runs an operation on this thread, during which {@link #current} returns this claimant. */
  public <T, X extends Throwable> T call(ScopedValue.CallableOp<T, X> operation) throws X {
    return ScopedValue.where(CURRENT, this).call(operation);
  }

  /** Like {@link #call}, for a task without a result. */
  public void run(Runnable task) {
    ScopedValue.where(CURRENT, this).run(task);
  }

  /** Returns this claimant's part of a non-negative amount, rounded down. */
  public long partOf(long amount) {
    return amount / 100 * percent + amount % 100 * percent / 100;
  }
}
