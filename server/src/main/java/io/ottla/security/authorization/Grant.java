package io.ottla.security.authorization;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * The right to do one action on the topics and consumer groups whose names match. Immutable.
 *
 * <p>Its text is {@code ACTION:[CLUSTER/]TOPIC[@GROUP]}, such as {@code consume:orders-*} or {@code
 * consume:c1/orders@billing-*}. A part that is left out matches all names.
 *
 * @param group the groups in which a consumer may read and commit. Consumers without a group are
 *     always included, as they disturb nobody. For {@code produce}, the transactional ids that may
 *     be used
 */
public record Grant(Action action, NamePattern cluster, NamePattern topic, NamePattern group) {
  /** The form of a grant's text, for messages. */
  public static final String FORM = "ACTION:[CLUSTER/]TOPIC[@GROUP]";

  /** Checks the action. */
  public Grant {
    if (!action.isGrantable()) {
      throw new IllegalArgumentException(
          "\"" + action.text() + "\" cannot be granted; it comes with a role");
    }
  }

  /** Reads a grant. Throws an {@link IllegalArgumentException} that says what is wrong with it. */
  public static Grant parse(String text) {
    int colon = text.indexOf(':');
    if (colon < 0) {
      throw new IllegalArgumentException(
          "a grant has the form " + FORM + ", such as consume:orders-*, not \"" + text + "\"");
    }
    int slash = text.indexOf('/', colon);
    int at = text.indexOf('@', Math.max(colon, slash));
    int topicEnd = at < 0 ? text.length() : at;
    return new Grant(
        action(text.substring(0, colon)),
        slash < 0 ? NamePattern.ANY : new NamePattern(text.substring(colon + 1, slash)),
        new NamePattern(text.substring(Math.max(colon, slash) + 1, topicEnd)),
        at < 0 ? NamePattern.ANY : new NamePattern(text.substring(at + 1)));
  }

  private static Action action(String name) {
    List<Action> grantable = Arrays.stream(Action.values()).filter(Action::isGrantable).toList();
    return grantable.stream()
        .filter(action -> action.text().equals(name.toLowerCase(Locale.ROOT)))
        .findAny()
        .orElseThrow(
            () ->
                new IllegalArgumentException(
                    "a grant begins with describe, consume or produce, not \"" + name + "\""));
  }

  /** Returns whether this grant covers the action on these names; an absent name always matches. */
  boolean covers(
      Action wanted,
      Optional<String> wantedCluster,
      Optional<String> wantedTopic,
      Optional<String> wantedGroup) {
    return action.includes(wanted)
        && wantedCluster.map(cluster::matches).orElse(true)
        && wantedTopic.map(topic::matches).orElse(true)
        && wantedGroup.map(this::coversGroup).orElse(true);
  }

  /** Who only appends events has nothing to do with consumer groups, not even to see them. */
  private boolean coversGroup(String wanted) {
    return action != Action.PRODUCE && group.matches(wanted);
  }

  /** Returns whether this grant covers the action on everything, consumer groups included. */
  boolean coversEverything(Action wanted) {
    return action.includes(wanted)
        && (action != Action.PRODUCE || wanted == Action.PRODUCE)
        && cluster.equals(NamePattern.ANY)
        && topic.equals(NamePattern.ANY)
        && group.equals(NamePattern.ANY);
  }

  /** The text from which the same grant is read. */
  @Override
  public String toString() {
    return action.text()
        + ":"
        + (cluster.equals(NamePattern.ANY) ? "" : cluster + "/")
        + topic
        + (group.equals(NamePattern.ANY) ? "" : "@" + group);
  }
}
