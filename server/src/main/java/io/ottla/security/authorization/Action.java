package io.ottla.security.authorization;

import java.util.Locale;

/** An action that requires a permission. */
public enum Action {
  /**
   * Viewing the settings, offsets and lag of clusters, topics and consumer groups, but not events.
   */
  DESCRIBE,
  /**
   * Searching and reading a topic's events over HTTP without a consumer. Its grant may restrict the
   * events by a filter. It does not imply {@link #DESCRIBE}.
   */
  READ,
  /** Reading a topic's events, with or without a consumer group, and committing offsets. */
  CONSUME,
  /**
   * Creating, changing and deleting webhooks. It reveals events, so the queue service also requires
   * {@link #CONSUME} on each of a webhook's topics.
   */
  MANAGE_WEBHOOK,
  /** Adding versions to a subject of the schema registry. It implies only {@link #READ_SCHEMAS}. */
  REGISTER,
  /** Erasing the events and jobs of keys, and viewing erasures. It implies nothing else. */
  ERASE,
  /** Appending events to a topic. */
  PRODUCE,
  /**
   * Creating, changing and deleting queues. A consume grant is necessary but not sufficient: the
   * queue service also checks ownership.
   */
  MANAGE_QUEUE,
  /**
   * Reading all schemas of a cluster, because references cross topics. Every action except {@link
   * #READ} and {@link #ERASE} implies it.
   */
  READ_SCHEMAS,
  /** Creating, changing and deleting clusters, topics and consumer groups; controlling brokers. */
  OPERATE,
  /** Managing tokens. */
  ADMINISTER;

  /** Returns whether this action can appear in a {@link Grant}. */
  public boolean isGrantable() {
    return compareTo(PRODUCE) <= 0;
  }

  /** Returns whether permission for this action implies permission for the other. */
  boolean implies(Action other) {
    if (this == READ || this == ERASE || other == READ) {
      return this == other || this == CONSUME;
    }
    if (this == REGISTER || other == READ_SCHEMAS) {
      return this == other || other == READ_SCHEMAS;
    }
    return this == other || other == DESCRIBE || (this == CONSUME && other == MANAGE_QUEUE);
  }

  /** Returns the lowercase name of the required permission, as used in grants and messages. */
  public String text() {
    return switch (this) {
      case MANAGE_QUEUE -> CONSUME.text();
      case READ_SCHEMAS -> DESCRIBE.text();
      case MANAGE_WEBHOOK -> "webhook";
      default -> name().toLowerCase(Locale.ROOT);
    };
  }
}
