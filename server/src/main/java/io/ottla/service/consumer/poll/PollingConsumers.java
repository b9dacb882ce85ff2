package io.ottla.service.consumer.poll;

import io.ottla.cluster.api.TopicDirectory;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.consumer.poll.PollEvents.PollRequest;
import io.ottla.service.coordinator.ConsumerLookup;
import io.ottla.service.coordinator.ConsumerLookup.FoundConsumer;
import io.ottla.service.coordinator.ConsumerRegistration;
import io.ottla.service.coordinator.GroupCoordinators;
import io.ottla.state.group.GroupRequest;
import io.ottla.state.group.cursor.Cursor;
import io.ottla.state.group.model.Member.Subscription;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/** Finds the consumer that a poll request names, or creates a new one. Thread-safe. */
public final class PollingConsumers {
  private final TopicDirectory directory;
  private final GroupCoordinators coordinators;
  private final ConsumerLookup consumers;

  public PollingConsumers(TopicDirectory directory, GroupCoordinators coordinators) {
    this.directory = directory;
    this.coordinators = coordinators;
    this.consumers = new ConsumerLookup(directory);
  }

  /**
   * A consumer and the poll that it asks for.
   *
   * @param poll the first poll; the later polls of a stream differ from it
   */
  public record Polling(FoundConsumer found, GroupRequest.Poll poll) {}

  /**
   * Applies {@code use} to the consumer of the request. If {@code use} refuses, a consumer that was
   * created for this request is soon removed again.
   */
  public <T> ServiceResult<T> with(PollRequest request, Function<Polling, ServiceResult<T>> use) {
    Optional<Cursor> cursor = request.cursor().flatMap(Cursor::decode);
    if (request.cursor().isPresent() && cursor.isEmpty()) {
      return ServiceResult.rejected(badCursor());
    }
    Optional<Long> consumerId = request.consumerId();
    if (consumerId.isEmpty() && cursor.isPresent()) {
      consumerId = consumerOf(cursor.get());
      if (consumerId.isEmpty()) {
        return ServiceResult.rejected(badCursor());
      }
    }
    return consumerId.isPresent()
        ? consumers
            .find(consumerId.get())
            .then(found -> check(found, request))
            .then(found -> use.apply(polling(found, request, cursor)))
        : subscribe(request, use);
  }

  private static Optional<Long> consumerOf(Cursor cursor) {
    try {
      return Optional.of(Long.valueOf(cursor.memberId()));
    } catch (NumberFormatException e) {
      return Optional.empty();
    }
  }

  private static ServiceError badCursor() {
    return ServiceError.invalid("cursor", "the cursor is not one that an answer gave");
  }

  private static ServiceResult<FoundConsumer> check(FoundConsumer found, PollRequest request) {
    String group = found.consumer().group();
    if (request.group().isPresent() && !request.group().get().equals(group)) {
      return ServiceResult.rejected(
          ServiceError.invalid(
              "group", "consumer %s is in group %s".formatted(found.memberId(), group)));
    }
    if (request.cluster().isPresent() && !request.cluster().get().equals(found.cluster().name())) {
      return ServiceResult.rejected(
          ServiceError.invalid(
              "cluster",
              "consumer %s reads from cluster %s"
                  .formatted(found.memberId(), found.cluster().name())));
    }
    return request.topic().isEmpty()
        ? ServiceResult.ok(found)
        : found.topic(request.topic().get()).then(_ -> ServiceResult.ok(found));
  }

  private <T> ServiceResult<T> subscribe(
      PollRequest request, Function<Polling, ServiceResult<T>> use) {
    if (request.topic().isEmpty()) {
      return ServiceResult.rejected(
          ServiceError.invalid("topic", "topic is required without consumer_id"));
    }
    Optional<ServiceError> refusal = ConsumerRegistration.groupRefusal(request.group());
    if (refusal.isPresent()) {
      return ServiceResult.rejected(refusal.get());
    }
    return directory
        .topicForGroup(request.cluster(), request.topic().get(), request.group())
        .then(
            topic ->
                ConsumerRegistration.register(
                    topic.cluster(), request.group(), directory.authorization()))
        .then(
            made ->
                coordinators.forgetIfRefused(
                    made, use.apply(polling(made, request, Optional.empty()))));
  }

  private static Polling polling(
      FoundConsumer found, PollRequest request, Optional<Cursor> cursor) {
    Optional<Boolean> autoCommit = request.autoCommit().enabled();
    List<String> topics = request.topic().map(List::of).orElse(List.of());
    Optional<Subscription> ifNew =
        request
            .topic()
            .map(
                topic ->
                    new Subscription(
                        topics,
                        request.from(),
                        request.sessionTimeout().toMillis(),
                        autoCommit.orElse(true)));
    return new Polling(
        found,
        new GroupRequest.Poll(
            found.consumer().group(),
            found.memberId(),
            topics,
            ifNew,
            autoCommit,
            request.autoCommit().interval().toMillis(),
            cursor,
            request.limits().maxWait().toMillis(),
            request.client()));
  }
}
