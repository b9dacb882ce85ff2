package io.ottla.torture.combined;

import java.util.Locale;

/** The queues, webhooks and consumer groups, each of which reads all jobs. */
enum Subscriber {
  /** Its workers accept jobs in transactions. */
  UNORDERED_QUEUE,
  ORDERED_QUEUE,
  /** Has a filter and is ordered by key. */
  KEYED_QUEUE,
  /**
   * Has many more workers than jobs. They accept a job with their next take, as the libraries do.
   */
  QUIET_QUEUE,
  /** Its endpoint rejects poison events and accepts all others. */
  HEALTHY_WEBHOOK,
  /** Its endpoint never responds, so it is not expected to make progress. */
  DEAD_WEBHOOK,
  HTTP_GROUP,
  KAFKA_GROUP;

  /** The {@code max_deliveries} of all queues and webhooks. */
  static final int MAX_DELIVERIES = 6;

  /** Returns the name on the server. */
  String id() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  /** Returns whether this is a queue, which includes webhooks. */
  boolean isQueue() {
    return this != HTTP_GROUP && this != KAFKA_GROUP;
  }

  boolean isWebhook() {
    return this == HEALTHY_WEBHOOK || this == DEAD_WEBHOOK;
  }

  /** Returns whether this subscriber processes each job exactly once, in a transaction. */
  boolean isTransactional() {
    return this == UNORDERED_QUEUE || !isQueue();
  }
}
