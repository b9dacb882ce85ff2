package io.ottla.service.admin.verification;

import java.util.Optional;

/**
 * The position from which a replica check resumes. Immutable.
 *
 * <pre>{@code
 * orders/0/1000        topic, partition, base offset of the next segment
 * orders/0/40/ids      the same for the id log, which follows the events
 * }</pre>
 */
public record CheckCursor(String topic, int partition, long baseOffset, boolean isInIdLog) {
  private static final String ID_LOG = "ids";

  /** Creates a position among the events of a partition. */
  public CheckCursor(String topic, int partition, long baseOffset) {
    this(topic, partition, baseOffset, false);
  }

  /** Parses a cursor, or returns empty if the text is malformed. */
  public static Optional<CheckCursor> parse(String text) {
    String[] parts = text.split("/", -1);
    boolean isInIdLog = parts.length == 4 && parts[3].equals(ID_LOG);
    if (parts.length != 3 && !isInIdLog) {
      return Optional.empty();
    }
    try {
      int partition = Integer.parseInt(parts[1]);
      long baseOffset = Long.parseLong(parts[2]);
      return partition < 0 || baseOffset < 0
          ? Optional.empty()
          : Optional.of(new CheckCursor(parts[0], partition, baseOffset, isInIdLog));
    } catch (NumberFormatException e) {
      return Optional.empty();
    }
  }

  @Override
  public String toString() {
    return topic + "/" + partition + "/" + baseOffset + (isInIdLog ? "/" + ID_LOG : "");
  }

  /**
   * Returns whether this cursor is past the given partition, which has therefore already been
   * checked.
   */
  boolean isAfter(String otherTopic, int otherPartition) {
    int order = otherTopic.compareTo(topic);
    return order < 0 || (order == 0 && otherPartition < partition);
  }
}
