package io.ottla.cluster.runtime;

import io.ottla.cluster.directory.space.Shortage;
import io.ottla.platform.disk.ResourceExhaustion;
import io.ottla.replication.api.StalledElectionException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The reason why a broker does not run although it was not stopped. Immutable.
 *
 * @param waitsFor the resource that the broker needs before it is started again automatically;
 *     empty if a person must help
 * @param reason a few words, without paths or names of classes
 */
public record BrokerFailure(Optional<Shortage> waitsFor, String reason) {

  /**
   * Classifies a failure.
   *
   * @param cause null if it is unknown
   * @param shortOf the resource that the machine lacks at this moment. It counts if the cause is
   *     not conclusive, for example because its message is not in English
   */
  static BrokerFailure of(String reason, @Nullable Throwable cause, Optional<Shortage> shortOf) {
    Optional<ResourceExhaustion> said =
        cause == null ? Optional.empty() : ResourceExhaustion.of(cause);
    if (said.isPresent()) {
      return waiting(
          switch (said.get()) {
            case SPACE -> Shortage.SPACE;
            case DESCRIPTORS -> Shortage.DESCRIPTORS;
          },
          reason);
    }
    if (cause instanceof StalledElectionException) {
      return waiting(shortOf.orElse(Shortage.SPACE), reason);
    }
    boolean mayBeShort =
        cause == null || (isOfDisk(cause) && !ResourceExhaustion.isFsyncFailure(cause));
    return new BrokerFailure(mayBeShort ? shortOf : Optional.empty(), reason);
  }

  private static boolean isOfDisk(Throwable cause) {
    return cause instanceof IOException || cause instanceof UncheckedIOException;
  }

  static BrokerFailure waiting(Shortage want, String reason) {
    return new BrokerFailure(Optional.of(want), reason);
  }

  /**
   * Returns whether this failure replaces an earlier one. A broker that waits is started again
   * automatically. This must not happen after, for example, a failed force while the broker was
   * stepping aside.
   */
  boolean outranks(BrokerFailure earlier) {
    return waitsFor.isEmpty() && earlier.waitsFor.isPresent();
  }

  /**
   * Returns the reason as the HTTP contract writes it: the missing resource, or else the
   * description.
   */
  public String wireReason() {
    return waitsFor.map(Shortage::wireName).orElse(reason);
  }
}
