package io.ottla.platform.result;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Describes why a service rejected a request. Immutable.
 *
 * @param code the stable, machine-readable code
 * @param detail one human-readable sentence with the relevant values; never contains a class name,
 *     a path outside the data directories or a stack trace
 * @param mayBeAppended whether the events may have reached the log; empty unless the request
 *     appends events
 * @param attributes additional machine-readable attributes, in order; at most one of each type
 */
public record ServiceError(
    ErrorCode code, String detail, Optional<Boolean> mayBeAppended, List<ErrorDetail> attributes) {
  /** Maximum length of client input that is echoed in a message. Every valid name fits. */
  private static final int MAX_ECHOED_CHARS = 250;

  /**
   * Retry delay after a transient condition, such as an election or a full queue. Most clear within
   * a second, which is also the shortest delay that can be reported to clients.
   */
  private static final int TRANSIENT_RETRY_SECONDS = 1;

  public ServiceError {
    attributes = List.copyOf(attributes);
  }

  /**
   * Prepares client input for use in a message, truncating it if it is longer than any valid name.
   */
  public static String abbreviate(String input) {
    if (input.length() <= MAX_ECHOED_CHARS) {
      return input;
    }
    boolean splitsSurrogatePair = Character.isHighSurrogate(input.charAt(MAX_ECHOED_CHARS - 1));
    return input.substring(0, MAX_ECHOED_CHARS - (splitsSurrogatePair ? 1 : 0)) + "…";
  }

  /** Returns an error without attributes. */
  public static ServiceError of(ErrorCode code, String detail) {
    return new ServiceError(code, detail, Optional.empty(), List.of());
  }

  /** Returns the exception that rejects a request with this error. */
  public ServiceException exception() {
    return new ServiceException(this);
  }

  /** Returns a copy with the given attribute, replacing any existing attribute of the same type. */
  public ServiceError with(ErrorDetail attribute) {
    List<ErrorDetail> updated = new ArrayList<>(attributes);
    updated.removeIf(existing -> existing.getClass() == attribute.getClass());
    updated.add(attribute);
    return new ServiceError(code, detail, mayBeAppended, updated);
  }

  /** Returns a copy whose detail first states what has failed as a result of this error. */
  public ServiceError withContext(String context) {
    return new ServiceError(code, context + ": " + detail, mayBeAppended, attributes);
  }

  /** Returns a copy that identifies the offending request field. */
  public ServiceError inField(String field) {
    return with(new ErrorDetail.Field(field));
  }

  /** Returns a copy that identifies the offending element by its index. */
  public ServiceError atIndex(int index) {
    return with(new ErrorDetail.Index(index));
  }

  /** Returns a copy that names the offending one-based line, also in its message. */
  public ServiceError atLine(int line) {
    return withContext("line " + line).with(new ErrorDetail.Line(line));
  }

  /** Returns a copy with the delay after which a retry may succeed. */
  public ServiceError retryAfterSeconds(int seconds) {
    return with(new ErrorDetail.RetryAfter(seconds));
  }

  /** Returns a copy with the one-second retry delay for transient conditions. */
  public ServiceError retrySoon() {
    return retryAfterSeconds(TRANSIENT_RETRY_SECONDS);
  }

  /** Returns a copy that tells the client not to retry, whatever the code. */
  public ServiceError permanent() {
    return with(new ErrorDetail.Permanent());
  }

  /** Returns whether the client should repeat the request. */
  public boolean isRetriable() {
    return code.retriable() && !attributes.contains(new ErrorDetail.Permanent());
  }

  /** Returns an error for an invalid value in the given request field. */
  public static ServiceError invalid(String field, String detail) {
    return of(ErrorCode.INVALID_REQUEST, detail).inField(field);
  }

  /** Returns an error for a partition that does not exist in the topic. */
  public static ServiceError partitionOutOfRange(String topic, int partitions, int partition) {
    return of(
            ErrorCode.PARTITION_OUT_OF_RANGE,
            "topic %s has partitions 0 to %d; partition %d does not exist"
                .formatted(topic, partitions - 1, partition))
        .inField("partition");
  }

  /** Returns a retriable error for insufficient disk space. */
  public static ServiceError diskFull(String detail) {
    return of(ErrorCode.DISK_FULL, detail).retrySoon();
  }

  /** Returns a copy that guarantees that nothing was or will be appended. */
  public ServiceError notAppended() {
    return new ServiceError(code, detail, Optional.of(false), attributes);
  }

  /** Returns a copy that indicates that the events may have been appended. */
  public ServiceError possiblyAppended() {
    return new ServiceError(code, detail, Optional.of(true), attributes);
  }

  /** Returns whether the given request field caused the error. */
  public boolean isInField(String field) {
    return attributes.contains(new ErrorDetail.Field(field));
  }

  /** Returns whether the events may have been appended. */
  public boolean mayHaveAppended() {
    return mayBeAppended.equals(Optional.of(true));
  }

  /** Returns whether the request must be forwarded to another node. */
  public boolean requiresForwarding() {
    return attributes.stream().anyMatch(ErrorDetail.ForwardToNode.class::isInstance);
  }

  /** Returns the plan of a change that {@link Preflight} has rejected. */
  public Optional<Plan> plan() {
    return attributes.stream()
        .flatMap(each ->
            each instanceof ErrorDetail.Planned(Plan plan) ? Stream.of(plan) : Stream.empty())
        .findAny();
  }
}
