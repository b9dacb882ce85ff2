package io.ottla.state.metadata;

import com.google.common.base.CharMatcher;
import io.ottla.platform.result.ServiceException;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/** Validation rules for the names of clusters, topics, groups and producers. */
public final class Names {
  /** The internal topic that stores committed offsets and group state. */
  public static final String CONSUMER_OFFSETS = "__consumer_offsets";

  /** The maximum length of a group or producer name, in UTF-16 code units. */
  public static final int MAX_LABEL_LENGTH = 249;

  /** The regular expression that a cluster name must match. */
  public static final String CLUSTER_REGEX = "[A-Za-z0-9][A-Za-z0-9._-]{0,99}";

  /** The regular expression that a topic name must match. In addition, "." and ".." are invalid. */
  public static final String TOPIC_REGEX = "[A-Za-z0-9._-]{1,249}";

  private static final int MAX_SUBJECT_LENGTH = 255;
  private static final Set<String> RESERVED_TOPICS =
      Set.of(CONSUMER_OFFSETS, "__transaction_state", "__share_group_state", "__cluster_metadata");
  private static final Pattern CLUSTER_PATTERN = Pattern.compile(CLUSTER_REGEX);
  private static final Pattern TOPIC_PATTERN = Pattern.compile(TOPIC_REGEX);

  private static final Pattern DOT_SEGMENT = Pattern.compile("(?:^|/)\\.\\.?(?:/|\\z)");

  private Names() {}

  /** Returns whether this is a valid cluster name. */
  public static boolean isClusterName(String name) {
    return CLUSTER_PATTERN.matcher(name).matches();
  }

  /**
   * Returns whether this is a valid topic name under Kafka's rules. Internal topic names are valid.
   */
  public static boolean isTopicName(String name) {
    return TOPIC_PATTERN.matcher(name).matches() && !name.equals(".") && !name.equals("..");
  }

  /**
   * Returns whether the topic with this name is internal. Users may read such a topic but never
   * write to it.
   */
  public static boolean isInternal(String topicName) {
    return topicName.equals(CONSUMER_OFFSETS);
  }

  /**
   * Returns whether users cannot create this topic, because Ottla or Kafka's clients treat it as
   * internal.
   */
  public static boolean isReserved(String topicName) {
    return RESERVED_TOPICS.contains(topicName);
  }

  /**
   * Returns whether this is a valid group or producer name: 1 to {@link #MAX_LABEL_LENGTH} UTF-16
   * code units, without control characters. Unpaired surrogates are invalid, because they cannot be
   * encoded in UTF-8.
   */
  public static boolean isLabel(String name) {
    return !name.isEmpty()
        && name.length() <= MAX_LABEL_LENGTH
        && name.codePoints().noneMatch(Names::isUnprintable);
  }

  /**
   * Returns whether this is a valid subject name. It is like a label, but long enough for the
   * subjects of any topic. "." and ".." are invalid, because HTTP clients remove them from a path.
   */
  public static boolean isSubjectName(String name) {
    return !Set.of("", ".", "..").contains(name)
        && name.length() <= MAX_SUBJECT_LENGTH
        && name.codePoints().noneMatch(Names::isUnprintable);
  }

  /**
   * Returns whether a name has "." or ".." between its slashes, which clients and proxies remove
   * from a path.
   */
  public static boolean hasDotSegment(String name) {
    return DOT_SEGMENT.matcher(name).find();
  }

  /**
   * Rejects a name that a path cannot hold, or that looks like another because of spaces at its
   * ends. Only for new resources, since earlier versions have stored such names.
   */
  public static void requireAddressable(String field, String name) {
    if (hasDotSegment(name) || !CharMatcher.whitespace().trimFrom(name).equals(name)) {
      throw ServiceException.invalid(
          field,
          field + " must not begin or end with a space, or be . or .., even between slashes");
    }
  }

  /** Returns TOPIC for a subject named TOPIC-key or TOPIC-value, as serializers name them. */
  public static Optional<String> topicOfSubject(String subject) {
    return subject.endsWith("-key") || subject.endsWith("-value")
        ? Optional.of(subject.substring(0, subject.lastIndexOf('-'))).filter(Names::isTopicName)
        : Optional.empty();
  }

  private static boolean isUnprintable(int codePoint) {
    return Character.isISOControl(codePoint)
        || (codePoint >= Character.MIN_SURROGATE && codePoint <= Character.MAX_SURROGATE);
  }
}
