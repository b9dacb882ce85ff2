package io.ottla.service.produce;

/**
 * A producer's sequence number, which makes a request safe to send again. Events that are sent
 * again under the same number are not appended twice. Immutable.
 *
 * @param producerId the id from {@link RegisterProducer}
 * @param sequence the producer's number of the request, from 0 and growing
 */
public record ProducerSequence(long producerId, long sequence) {
  public ProducerSequence {
    if (sequence < 0) {
      throw new IllegalArgumentException("sequence must be at least 0, not " + sequence);
    }
  }
}
