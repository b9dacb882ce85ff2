package io.ottla.system.groups;

import io.ottla.system.groups.GroupHistory.Assignment;
import io.ottla.system.groups.GroupHistory.DeliveredEvent;
import io.ottla.system.groups.GroupHistory.RequestSpan;
import io.ottla.system.groups.GroupHistory.Response;
import io.ottla.system.groups.GroupHistory.Span;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;

/**
 * Checks the order in which each member received events. A partition's offsets must be consecutive
 * within a response, and from a response to the poll that sends its cursor while the member
 * definitely owned the partition. Delivery must not start below the offset that was committed
 * before the member acquired the partition.
 */
final class DeliveryCheck {
  private final List<Response> responses;
  private final List<RequestSpan> incompletePolls;
  private final List<RequestSpan> seeks;
  private final long sessionTimeout;
  private final CommitFloors floors;
  private final List<String> violations = new ArrayList<>();

  /**
   * The next expected offset, by response number and partition. Absent if it cannot be determined.
   */
  private final Map<Integer, Map<Integer, Long>> nextOffsets = new HashMap<>();

  DeliveryCheck(
      List<Response> responses,
      List<RequestSpan> incompletePolls,
      List<RequestSpan> seeks,
      long sessionTimeout,
      CommitFloors floors) {
    this.responses = responses;
    this.incompletePolls = incompletePolls;
    this.seeks = seeks;
    this.sessionTimeout = sessionTimeout;
    this.floors = floors;
  }

  List<String> findViolations() {
    Map<Long, List<Response>> byConsumer = new TreeMap<>();
    responses.forEach(response ->
        byConsumer.computeIfAbsent(response.consumer(), _ -> new ArrayList<>()).add(response));
    byConsumer.forEach((consumer, consumerResponses) -> {
      consumerResponses.sort(Comparator.comparingLong(response -> response.time().to()));
      new ConsumerCheck(
              consumerResponses, spansOf(consumer, incompletePolls), spansOf(consumer, seeks))
          .checkAll();
    });
    return violations;
  }

  private static List<Span> spansOf(long consumer, List<RequestSpan> requests) {
    return requests.stream()
        .filter(request -> request.consumer() == consumer)
        .map(RequestSpan::time)
        .toList();
  }

  /**
   * Checks one consumer's responses in order, taking its incomplete polls and its seeks into
   * account.
   */
  private final class ConsumerCheck {
    private final List<Response> consumerResponses;
    private final List<Span> incompleteSpans;
    private final List<Span> seekSpans;
    private final Map<Integer, Integer> indexByNumber = new HashMap<>();

    /** For each partition, the earliest time at which the current ownership can have started. */
    private final Map<Integer, Long> ownedSince = new HashMap<>();

    /**
     * When the previous response arrived. Only a later request can have acquired new partitions.
     */
    private long lastResponseAt = Long.MIN_VALUE;

    private ConsumerCheck(
        List<Response> consumerResponses, List<Span> incompleteSpans, List<Span> seekSpans) {
      this.consumerResponses = consumerResponses;
      this.incompleteSpans = incompleteSpans;
      this.seekSpans = seekSpans;
    }

    private void checkAll() {
      for (int i = 0; i < consumerResponses.size(); i++) {
        indexByNumber.put(consumerResponses.get(i).number(), i);
        checkResponse(i);
        lastResponseAt = consumerResponses.get(i).time().to();
      }
    }

    private void checkResponse(int index) {
      Response response = consumerResponses.get(index);
      Optional<Assignment> assignment = response.assignment();
      assignment.ifPresent(
          current -> ownedSince.keySet().removeIf(partition -> !current.owns(partition)));
      long earliestStart = firstRequestAfter(lastResponseAt, response);
      assignment.ifPresent(
          current -> current.assigned().forEach(p -> ownedSince.putIfAbsent(p, earliestStart)));
      response.events().forEach(event -> ownedSince.putIfAbsent(event.partition(), earliestStart));

      int baseIndex = indexByNumber.getOrDefault(response.base(), -1);
      Map<Integer, Long> expectedOffsets = new HashMap<>();
      if (baseIndex >= 0) {
        nextOffsets
            .get(consumerResponses.get(baseIndex).number())
            .forEach((partition, offset) -> {
              if (mustContinueFromBase(baseIndex, index, partition)) {
                expectedOffsets.put(partition, offset);
              }
            });
      }
      Map<Integer, Long> nextInResponse = new HashMap<>();
      response
          .events()
          .forEach(event ->
              checkEvent(
                  response,
                  event,
                  nextInResponse,
                  optional(expectedOffsets.get(event.partition()))));
      expectedOffsets.putAll(nextInResponse);
      nextOffsets.put(response.number(), expectedOffsets);
    }

    /**
     * Checks the offset of one delivered event.
     *
     * @param nextInResponse the next offset per partition after the earlier events of this
     *     response; updated by this call
     * @param nextAfterBase the offset at which this response must continue the partition, if known
     */
    private void checkEvent(
        Response response,
        DeliveredEvent event,
        Map<Integer, Long> nextInResponse,
        OptionalLong nextAfterBase) {
      int partition = event.partition();
      Long nextOffset = nextInResponse.put(partition, event.offset() + 1);
      boolean isStream = response.assignment().isEmpty();
      if (nextOffset == null ? nextAfterBase.isEmpty() : isStream && nextOffset != event.offset()) {
        long floor = floors.floor(partition, ownedSince.get(partition), response.time().to());
        boolean afterSeek = seekSpans.stream().anyMatch(span -> span.from() < response.time().to());
        if (event.offset() < floor && !afterSeek) {
          violations.add(
              "delivered twice: %d received %s, but offset %d was already committed"
                  .formatted(response.consumer(), event, floor));
        }
        return;
      }
      long expected = nextOffset == null ? nextAfterBase.getAsLong() : nextOffset;
      if (event.offset() != expected) {
        String kind = event.offset() > expected ? "poll skip" : "poll rewind";
        violations.add(
            "%s: %d received %s after offset %d"
                .formatted(kind, response.consumer(), event, expected - 1));
      }
    }

    private long firstRequestAfter(long time, Response response) {
      return incompleteSpans.stream()
          .filter(span -> span.to() >= time && span.from() < response.time().from())
          .mapToLong(Span::from)
          .min()
          .orElse(response.time().from());
    }

    /**
     * Returns whether the response at {@code index} must continue the partition exactly where its
     * base response ended.
     */
    private boolean mustContinueFromBase(int baseIndex, int index, int partition) {
      for (int i = baseIndex; i < index; i++) {
        if (!isOwnedThroughout(consumerResponses.get(i), consumerResponses.get(i + 1), partition)) {
          return false;
        }
      }
      return true;
    }

    private boolean isOwnedThroughout(Response previous, Response next, int partition) {
      if (previous.assignment().isEmpty() || next.assignment().isEmpty()) {
        return false;
      }
      Assignment before = previous.assignment().get();
      Assignment after = next.assignment().get();
      if (!before.owns(partition) || !after.owns(partition)) {
        return false;
      }
      return before.generation() == after.generation()
          || (before.assigned().contains(partition)
              && !anyOverlaps(incompleteSpans, previous, next)
              && next.time().to() - previous.time().from() < sessionTimeout);
    }

    private static boolean anyOverlaps(List<Span> spans, Response first, Response last) {
      return spans.stream().anyMatch(span -> span.overlaps(first.time().from(), last.time().to()));
    }
  }

  private static OptionalLong optional(Long offset) {
    return offset == null ? OptionalLong.empty() : OptionalLong.of(offset);
  }
}
