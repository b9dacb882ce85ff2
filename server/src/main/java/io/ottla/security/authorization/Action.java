package io.ottla.security.authorization;

import java.util.Locale;

/** An action that needs a right. */
public enum Action {
  /** Seeing clusters, topics and consumer groups: settings, offsets and lag, but no events. */
  DESCRIBE,
  /** Reading a topic's events, alone or in a consumer group, and committing offsets. */
  CONSUME,
  /** Appending events to a topic. */
  PRODUCE,
  /** Creating, changing and deleting clusters, topics and consumer groups; controlling brokers. */
  OPERATE,
  /** Managing tokens. */
  ADMINISTER;

  /** Returns whether a grant can name this action. The others come with a role only. */
  public boolean isGrantable() {
    return compareTo(PRODUCE) <= 0;
  }

  /** Returns whether who may do this action may also do the other one. */
  boolean includes(Action other) {
    return this == other || other == DESCRIBE;
  }

  /** The name of this action in grants and messages. */
  public String text() {
    return name().toLowerCase(Locale.ROOT);
  }
}
