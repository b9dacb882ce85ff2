package io.ottla.service.produce;

import io.ottla.security.authorization.Owner;
import io.ottla.state.producer.IdHash;
import io.ottla.state.producer.SequenceDedupToken.ProducerKey;
import java.nio.charset.StandardCharsets;
import java.util.UUID;

/**
 * The producer and sequence number that make a request idempotent. Events that are resent with the
 * same sequence number are not appended twice. Immutable.
 *
 * @param producerId the id from {@link RegisterProducer}, or the negative hash of the UUID that an
 *     unregistered producer has chosen
 * @param sequence the request's sequence number, which starts at 0 and increases
 */
public record ProducerSequence(long producerId, long sequence) {
  public ProducerSequence {
    if (sequence < 0) {
      throw new IllegalArgumentException("sequence must be at least 0, not " + sequence);
    }
  }

  /** Returns a sequence number of the unregistered producer with the given UUID. */
  public static ProducerSequence unregistered(UUID producer, long sequence) {
    return new ProducerSequence(negativeHashOf(producer.toString()), sequence);
  }

  /** Returns whether the producer has an id from {@link RegisterProducer}. */
  public boolean isRegistered() {
    return ProducerKey.ofHttp(producerId).isRegistered();
  }

  /**
   * Returns the key of the producer's state. An unregistered producer has one for each caller, so
   * that nobody can use up the sequence numbers of another owner.
   */
  public ProducerKey keyFor(Owner caller) {
    return ProducerKey.ofHttp(
        isRegistered() ? producerId : negativeHashOf(producerId + "/" + caller.id()));
  }

  private static long negativeHashOf(String text) {
    return IdHash.of(text.getBytes(StandardCharsets.UTF_8)).high() | Long.MIN_VALUE;
  }
}
