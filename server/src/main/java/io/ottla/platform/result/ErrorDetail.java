package io.ottla.platform.result;

import java.util.List;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.function.Supplier;

/** A machine-readable attribute of a {@link ServiceError}. Immutable. */
public sealed interface ErrorDetail {
  /** The request field that caused the error, by its public name. */
  record Field(String name) implements ErrorDetail {}

  /** The index of the offending element in the request's list. */
  record Index(int index) implements ErrorDetail {}

  /** The one-based line of the document that caused the error. */
  record Line(long line) implements ErrorDetail {}

  /** The one-based column, in code points, of the expression that caused the error. */
  record Column(int column) implements ErrorDetail {}

  /** The JSON Pointer (RFC 6901) to the offending part of an event's value. */
  record Pointer(String pointer) implements ErrorDetail {}

  /** The id of the offending event. */
  record Id(String id) implements ErrorDetail {}

  /** The names of the available clusters, one of which the request must specify. */
  record Candidates(List<String> clusters) implements ErrorDetail {
    public Candidates {
      clusters = List.copyOf(clusters);
    }
  }

  /** The partition that caused the error. */
  record Partition(int partition) implements ErrorDetail {}

  /** The protocol that the group uses. */
  record Protocol(String name) implements ErrorDetail {}

  /** The partition's log start offset. */
  record StartOffset(long offset) implements ErrorDetail {}

  /** The partition's log end offset, which its next record will get. */
  record EndOffset(long offset) implements ErrorDetail {}

  /** The partition's last stable offset, at which its earliest open transaction starts. */
  record LastStableOffset(long offset) implements ErrorDetail {}

  /** The number of seconds, at least 1, after which the same request may succeed. */
  record RetryAfter(int seconds) implements ErrorDetail {}

  /** The HTTP methods that the request's path allows. */
  record AllowedMethods(List<String> methods) implements ErrorDetail {}

  /** Why the server is not ready. */
  record Reasons(List<String> reasons) implements ErrorDetail {}

  /** What the rejected change would have done. */
  record Planned(Plan plan) implements ErrorDetail {}

  /** This node cannot reach the others. The request had no effect, so another node may get it. */
  record Isolated() implements ErrorDetail {}

  /** Waiting does not help this request, although it does for others with the same code. */
  record Permanent() implements ErrorDetail {}

  /** The error code of Confluent's schema registry, where it is more specific than Ottla's. */
  record ConfluentCode(int code) implements ErrorDetail {}

  /** The HTTP status, where it differs from the usual one of the error's code. */
  record HttpStatus(int status) implements ErrorDetail {}

  /**
   * The request must be forwarded to another node. It had no local effect, except possibly
   * registering a consumer. Never exposed to clients.
   *
   * @param node supplies the node that currently coordinates the request's group
   * @param consumer the consumer that was registered for the request, if any
   */
  record ForwardToNode(Supplier<OptionalInt> node, OptionalLong consumer) implements ErrorDetail {}
}
