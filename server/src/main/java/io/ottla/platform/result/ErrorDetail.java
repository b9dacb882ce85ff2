package io.ottla.platform.result;

import java.util.List;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.function.Supplier;

/** A fact that a refusal states for programs. Immutable. */
public sealed interface ErrorDetail {
  /** The field of the request that is to blame, by the name that callers know. */
  record Field(String name) implements ErrorDetail {}

  /** The index of the element that is to blame, in the list that the request has. */
  record Index(int index) implements ErrorDetail {}

  /** The id of the event that is to blame. */
  record Id(String id) implements ErrorDetail {}

  /** The names of the clusters of which the request must name one. */
  record Candidates(List<String> clusters) implements ErrorDetail {
    public Candidates {
      clusters = List.copyOf(clusters);
    }
  }

  /** The number of the partition that is to blame. */
  record Partition(int partition) implements ErrorDetail {}

  /** The protocol that the group follows. */
  record Protocol(String name) implements ErrorDetail {}

  /** The first offset that the partition still has. */
  record StartOffset(long offset) implements ErrorDetail {}

  /** The offset that the partition's next record will get. */
  record EndOffset(long offset) implements ErrorDetail {}

  /** The number of seconds, at least 1, after which the same request may succeed. */
  record RetryAfter(int seconds) implements ErrorDetail {}

  /**
   * Another node must answer, and nothing was done here but what this says. Clients never see it.
   *
   * @param node returns the node that coordinates the request's group now
   * @param consumer the consumer that was registered for the request
   */
  record OfOtherNode(Supplier<OptionalInt> node, OptionalLong consumer) implements ErrorDetail {}
}
