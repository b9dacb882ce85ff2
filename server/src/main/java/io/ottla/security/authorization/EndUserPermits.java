package io.ottla.security.authorization;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import java.util.concurrent.Semaphore;

/**
 * Gives each end user, meaning a principal with only read grants, one permit. A request acquires it
 * before it waits for a resource that all clients share. An end user thus has one place in that
 * resource's queue, however many requests it sends. Thread-safe.
 */
public final class EndUserPermits {
  /** An entry exists as long as a request refers to its semaphore. */
  private final Cache<Owner, Semaphore> permits =
      Caffeine.newBuilder().weakValues().executor(Runnable::run).build();

  /**
   * Returns the semaphore that all requests of an end user share. A request of any other principal
   * gets its own, and so never waits.
   */
  public Semaphore forRequest(Permissions permissions) {
    return permissions.hasOnlyReadGrants()
        ? permits.get(permissions.owner(), _ -> new Semaphore(1, true))
        : new Semaphore(1);
  }
}
