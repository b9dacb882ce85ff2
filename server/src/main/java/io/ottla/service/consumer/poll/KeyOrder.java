package io.ottla.service.consumer.poll;

/** The direction in which the events of a key are read. */
public enum KeyOrder {
  /** In publish order, followed by new events. */
  OLDEST,
  /** In reverse publish order, up to the oldest event. */
  NEWEST
}
