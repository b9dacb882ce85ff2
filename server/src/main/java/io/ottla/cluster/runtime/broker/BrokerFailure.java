package io.ottla.cluster.runtime.broker;

import io.ottla.cluster.directory.space.Shortage;
import io.ottla.platform.disk.ResourceExhaustion;
import io.ottla.replication.api.StalledElectionException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The reason why a broker is down without having been stopped. Immutable.
 *
 * @param shortage the resource that must become available for an automatic restart; empty if an
 *     operator must intervene
 * @param reason a short description, without paths or class names
 */
public record BrokerFailure(Optional<Shortage> shortage, String reason) {

  /**
   * Classifies a failure.
   *
   * @param cause null if unknown
   * @param currentShortage the resource that is currently exhausted, if any. Used if the cause is
   *     inconclusive, for example because its message is localized
   */
  static BrokerFailure of(
      String reason, @Nullable Throwable cause, Optional<Shortage> currentShortage) {
    Optional<ResourceExhaustion> exhaustion =
        cause == null ? Optional.empty() : ResourceExhaustion.of(cause);
    if (exhaustion.isPresent()) {
      return waiting(
          switch (exhaustion.get()) {
            case SPACE -> Shortage.SPACE;
            case DESCRIPTORS -> Shortage.DESCRIPTORS;
          },
          reason);
    }
    if (cause instanceof StalledElectionException) {
      return waiting(currentShortage.orElse(Shortage.SPACE), reason);
    }
    boolean mayBeShortage =
        cause == null || (isIoFailure(cause) && !ResourceExhaustion.isFsyncFailure(cause));
    return new BrokerFailure(mayBeShortage ? currentShortage : Optional.empty(), reason);
  }

  private static boolean isIoFailure(Throwable cause) {
    return cause instanceof IOException || cause instanceof UncheckedIOException;
  }

  static BrokerFailure waiting(Shortage shortage, String reason) {
    return new BrokerFailure(Optional.of(shortage), reason);
  }

  /**
   * Returns whether this failure replaces an earlier one. A permanent failure replaces a shortage,
   * to prevent an automatic restart after, for example, an fsync failure while the broker was being
   * suspended.
   */
  boolean supersedes(BrokerFailure earlier) {
    return shortage.isEmpty() && earlier.shortage.isPresent();
  }

  /**
   * Returns the reason as shown in the HTTP API: the exhausted resource, or else the description.
   */
  public String wireReason() {
    return shortage.map(Shortage::wireName).orElse(reason);
  }
}
