package io.ottla.service.produce;

/**
 * The producer id and sequence number that make a request idempotent. Events that are resent with
 * the same sequence number are not appended twice. Immutable.
 *
 * @param producerId the id from {@link RegisterProducer}
 * @param sequence the request's sequence number, which starts at 0 and increases
 */
public record ProducerSequence(long producerId, long sequence) {
  public ProducerSequence {
    if (sequence < 0) {
      throw new IllegalArgumentException("sequence must be at least 0, not " + sequence);
    }
  }
}
