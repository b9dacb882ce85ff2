package io.ottla.state.metadata;

import java.util.regex.Pattern;

/** The names that clusters, topics and groups may have. */
public final class Names {
  /** The internal topic of committed offsets and group state. */
  public static final String CONSUMER_OFFSETS = "__consumer_offsets";

  /** The longest group name or producer label, in UTF-16 units. */
  public static final int MAX_LABEL_LENGTH = 249;

  /** The form of a cluster's name, as a regular expression. */
  public static final String CLUSTER_FORM = "[A-Za-z0-9][A-Za-z0-9._-]{0,99}";

  /** The form of a topic's name, as a regular expression. It must not be . or .. either. */
  public static final String TOPIC_FORM = "[A-Za-z0-9._-]{1,249}";

  private static final Pattern CLUSTER = Pattern.compile(CLUSTER_FORM);
  private static final Pattern TOPIC = Pattern.compile(TOPIC_FORM);

  private Names() {}

  /** Returns whether this is a valid cluster name. */
  public static boolean isClusterName(String name) {
    return CLUSTER.matcher(name).matches();
  }

  /** Returns whether this is a valid topic name, by Kafka's rule. Internal names are valid, too. */
  public static boolean isTopicName(String name) {
    return TOPIC.matcher(name).matches() && !name.equals(".") && !name.equals("..");
  }

  /**
   * Returns whether the topic with this name is internal. Users may read such a topic but never
   * write to it.
   */
  public static boolean isInternal(String topicName) {
    return topicName.startsWith("__");
  }

  /**
   * Returns whether this is a valid name for a group or a producer. Such a name has 1 to {@link
   * #MAX_LABEL_LENGTH} UTF-16 units and no control characters. It has no lone surrogate, so that it
   * survives UTF-8.
   */
  public static boolean isLabel(String name) {
    return !name.isEmpty()
        && name.length() <= MAX_LABEL_LENGTH
        && name.codePoints().noneMatch(Names::isUnprintable);
  }

  private static boolean isUnprintable(int codePoint) {
    return Character.isISOControl(codePoint)
        || (codePoint >= Character.MIN_SURROGATE && codePoint <= Character.MAX_SURROGATE);
  }
}
