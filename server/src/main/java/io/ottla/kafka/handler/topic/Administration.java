package io.ottla.kafka.handler.topic;

import io.ottla.cluster.api.AuthorizationContext;
import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.ErrorCodes;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ErrorDetail;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.security.authorization.Action;
import io.ottla.service.admin.ClusterDescription;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Gatherers;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;

/** What all requests of administrators need: rights, time limits and errors. Stateless. */
public final class Administration {
  /**
   * The shortest time for a request. Kafka begins a change also if the client does not wait for it.
   */
  private static final int SHORTEST_MS = 10_000;

  private static final int LONGEST_MS = 60_000;

  /** The most changes of one request that are under way at a time. */
  private static final int AT_ONCE = 100;

  private Administration() {}

  /**
   * Makes the changes of a request at the same time, so that they share entries and forces of the
   * journals. Returns the results in the order of the request.
   */
  static <T, R> List<R> together(Collection<T> asked, Function<T, R> change) {
    return asked.stream().gather(Gatherers.mapConcurrent(AT_ONCE, change)).toList();
  }

  /**
   * Returns the name of a topic if the caller may create, change and delete it, and can do so at
   * this broker.
   */
  static ServiceResult<String> operable(Call<?> call, String topic) {
    return call.seat().isLedElsewhere()
        ? ServiceResult.rejected(ErrorCode.COORDINATOR_CHANGED, "another node leads the cluster")
        : permitted(call, topic);
  }

  /** Returns the name of a topic if the caller may create, change and delete it. */
  static ServiceResult<String> permitted(Call<?> call, String topic) {
    AuthorizationContext permit =
        new AuthorizationContext(call.client().principal().permissions(), Action.OPERATE);
    return permit
        .checkTopic(call.seat().cluster().name(), topic, Optional.empty())
        .<ServiceResult<String>>map(ServiceResult::rejected)
        .orElseGet(() -> ServiceResult.ok(topic));
  }

  /** Returns the name of the cluster to which the port belongs, as use cases take it. */
  static Optional<String> clusterName(Call<?> call) {
    return Optional.of(call.seat().cluster().name());
  }

  /** Describes the cluster to which the port belongs, if the caller may see anything in it. */
  static ServiceResult<ClusterDescription> cluster(Call<?> call) {
    UUID id = call.seat().cluster().id();
    return call.useCases().describeClusters(call.rights()).describeAll().stream()
        .filter(cluster -> cluster.clusterId().equals(id))
        .findAny()
        .map(ServiceResult::ok)
        .orElseGet(
            () ->
                ServiceResult.rejected(
                    ErrorCode.FORBIDDEN, "your rights do not include this cluster"));
  }

  /** Returns the time after which a request begins no further change, by the process's clock. */
  static long deadlineNanos(int timeoutMs) {
    return System.nanoTime()
        + TimeUnit.MILLISECONDS.toNanos(Math.clamp(timeoutMs, SHORTEST_MS, LONGEST_MS));
  }

  /** Returns the refusal of the rest of a request whose time is over, of which nothing is done. */
  static <T> ServiceResult<T> timedOut() {
    return ServiceResult.rejected(
        ErrorCode.NOT_READY, "the time was over before it was this one's turn");
  }

  /** Returns the refusal of something that a request has more than once. */
  static <T> ServiceResult<T> twice() {
    return ServiceResult.rejected(ErrorCode.INVALID_REQUEST, "the request has this more than once");
  }

  /**
   * Returns Kafka's error for the refusal of a change, which any broker of the leading node carries
   * out.
   */
  static Errors errorOf(ServiceError refusal) {
    return switch (refusal.code()) {
      case INVALID_REQUEST -> errorOfField(refusal);
      case NO_LEADER -> Errors.REQUEST_TIMED_OUT;
      case COORDINATOR_CHANGED -> Errors.NOT_CONTROLLER;
      default -> ErrorCodes.of(refusal.code());
    };
  }

  private static Errors errorOfField(ServiceError refusal) {
    return refusal.attributes().stream()
        .filter(ErrorDetail.Field.class::isInstance)
        .map(fact -> ((ErrorDetail.Field) fact).name())
        .findAny()
        .map(
            field ->
                switch (field) {
                  case "name" -> Errors.INVALID_TOPIC_EXCEPTION;
                  case "partitions" -> Errors.INVALID_PARTITIONS;
                  default -> Errors.INVALID_CONFIG;
                })
        .orElse(Errors.INVALID_REQUEST);
  }

  public static Uuid kafkaId(UUID id) {
    return new Uuid(id.getMostSignificantBits(), id.getLeastSignificantBits());
  }

  public static UUID ourId(Uuid id) {
    return new UUID(id.getMostSignificantBits(), id.getLeastSignificantBits());
  }
}
