package io.ottla.platform.result;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The reason for which a use case refused a request. Immutable.
 *
 * @param code the stable, machine-readable code
 * @param detail one sentence for a person, with the values that matter; never a class name, a path
 *     outside the data directories or a stack trace
 * @param appended the state of the events, if the request was to append events
 * @param facts what programs are told beside the code, in order; at most one fact of each type
 */
public record ServiceError(
    ErrorCode code, String detail, Optional<Appended> appended, List<ErrorDetail> facts) {
  /**
   * The largest number of characters of a caller's text that a message repeats. Every legal name
   * fits.
   */
  private static final int MAX_REPEATED_CHARS = 250;

  /**
   * The time after which to repeat a request that met a passing state, such as an election or a
   * full queue. Most such states end within a second, which is also the shortest time that callers
   * can be told.
   */
  private static final int SOON_SECONDS = 1;

  public ServiceError {
    facts = List.copyOf(facts);
  }

  /** Returns a caller's text as messages repeat it, cut if it is longer than any legal name. */
  public static String repeated(String given) {
    if (given.length() <= MAX_REPEATED_CHARS) {
      return given;
    }
    boolean halves = Character.isHighSurrogate(given.charAt(MAX_REPEATED_CHARS - 1));
    return given.substring(0, MAX_REPEATED_CHARS - (halves ? 1 : 0)) + "…";
  }

  /** Returns a refusal without facts. */
  public static ServiceError of(ErrorCode code, String detail) {
    return new ServiceError(code, detail, Optional.empty(), List.of());
  }

  /** Returns this refusal with one more fact, which replaces an earlier one of its type. */
  public ServiceError with(ErrorDetail fact) {
    List<ErrorDetail> all = new ArrayList<>(facts);
    all.removeIf(earlier -> earlier.getClass() == fact.getClass());
    all.add(fact);
    return new ServiceError(code, detail, appended, all);
  }

  /** Returns this refusal with the field that is to blame. */
  public ServiceError inField(String field) {
    return with(new ErrorDetail.Field(field));
  }

  /** Returns this refusal with the index of the element that is to blame. */
  public ServiceError atIndex(int index) {
    return with(new ErrorDetail.Index(index));
  }

  /** Returns this refusal with the time after which the same request may succeed. */
  public ServiceError retryAfterSeconds(int seconds) {
    return with(new ErrorDetail.RetryAfter(seconds));
  }

  /** Returns this refusal with the note that the same request may succeed within a moment. */
  public ServiceError retrySoon() {
    return retryAfterSeconds(SOON_SECONDS);
  }

  /** Returns a refusal of a request with a bad value in this field. */
  public static ServiceError invalid(String field, String detail) {
    return of(ErrorCode.INVALID_REQUEST, detail).inField(field);
  }

  /** Returns a refusal of a request that names a partition which the topic does not have. */
  public static ServiceError partitionOutOfRange(String topic, int partitions, int partition) {
    return of(
            ErrorCode.PARTITION_OUT_OF_RANGE,
            "topic %s has the partitions 0 to %d, not %d"
                .formatted(topic, partitions - 1, partition))
        .inField("partition");
  }

  /** Returns a refusal because a disk has no space for the request. */
  public static ServiceError diskFull(String shortage) {
    return of(ErrorCode.DISK_FULL, shortage).retrySoon();
  }

  /** Returns this refusal with the note that nothing was or will be appended. */
  public ServiceError notAppended() {
    return new ServiceError(code, detail, Optional.of(Appended.NO), facts);
  }

  /** Returns this refusal with the note that the events may have been appended. */
  public ServiceError perhapsAppended() {
    return new ServiceError(code, detail, Optional.of(Appended.UNKNOWN), facts);
  }

  /** Returns whether this field is to blame. */
  public boolean isInField(String field) {
    return facts.contains(new ErrorDetail.Field(field));
  }

  /** Returns whether the events may have been appended. */
  public boolean mayHaveAppended() {
    return appended.equals(Optional.of(Appended.UNKNOWN));
  }

  /** Returns whether another node must answer the request. */
  public boolean isOfOtherNode() {
    return facts.stream().anyMatch(ErrorDetail.OfOtherNode.class::isInstance);
  }
}
