package io.ottla.kafka.handler.topic;

import io.ottla.cluster.api.AuthorizationContext;
import io.ottla.kafka.request.Call;
import io.ottla.kafka.request.ErrorCodes;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ErrorDetail;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.security.audit.AuditedRequest;
import io.ottla.security.authorization.Action;
import io.ottla.service.admin.ClusterDescription;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Gatherers;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.Message;
import org.apache.kafka.common.requests.ApiError;

/** Authorization, timeouts and error mapping shared by the admin API handlers. Stateless. */
public final class Administration {
  /**
   * Lower bound on the request timeout. Kafka starts a change even if the client does not wait for
   * it.
   */
  private static final int MIN_TIMEOUT_MS = 10_000;

  private static final int MAX_TIMEOUT_MS = 60_000;

  /** Maximum number of in-flight changes per request. */
  private static final int MAX_CONCURRENT_CHANGES = 100;

  private Administration() {}

  /**
   * Applies a request's changes concurrently, so that they share journal entries and fsyncs.
   * Returns the results in request order.
   */
  static <T, R> List<R> applyConcurrently(Collection<T> items, Function<T, R> change) {
    return items.stream()
        .gather(
            Gatherers.mapConcurrent(MAX_CONCURRENT_CHANGES, AuditedRequest.inCurrentScope(change)))
        .toList();
  }

  /**
   * Returns the first of each group of equal elements. They are compared as text, because a hash
   * set takes quadratic time for colliding keys that are not {@link Comparable}.
   */
  static <T extends Message> List<T> distinct(List<T> elements) {
    Set<String> seen = new HashSet<>();
    return elements.stream().filter(element -> seen.add(element.toString())).toList();
  }

  /** Like {@link #authorize}, but also rejects the request if the controller is on another node. */
  static void authorizeOnController(Call<?> call, String topic) {
    if (call.broker().isControllerRemote()) {
      throw new ServiceException(
          ErrorCode.COORDINATOR_CHANGED, "the controller is on another node");
    }
    authorize(call, topic);
  }

  /** Fails unless the principal may create, alter and delete the topic. */
  public static void authorize(Call<?> call, String topic) {
    authorization(call).checkTopic(call.broker().cluster().name(), topic);
  }

  /** Returns whether {@link #authorize} succeeds. */
  public static boolean isAuthorized(Call<?> call, String topic) {
    return authorization(call).allowsTopic(call.broker().cluster().name(), topic);
  }

  private static AuthorizationContext authorization(Call<?> call) {
    return new AuthorizationContext(call.client().principal().permissions(), Action.OPERATE);
  }

  /** Returns the name of the listener's cluster, as the optional argument that services expect. */
  static Optional<String> clusterName(Call<?> call) {
    return Optional.of(call.broker().cluster().name());
  }

  /** Describes the listener's cluster. Fails if the principal has no access to it. */
  static ClusterDescription describeCluster(Call<?> call) {
    UUID id = call.broker().cluster().publicId();
    return call.services().describeClusters(call.permissions()).describeAll().stream()
        .filter(cluster -> cluster.clusterId().equals(id))
        .findAny()
        .orElseThrow(() ->
            new ServiceException(ErrorCode.FORBIDDEN, "not authorized to access this cluster"));
  }

  /**
   * Returns the {@link System#nanoTime} deadline after which a request starts no further changes.
   */
  public static long deadlineNanos(int timeoutMs) {
    return System.nanoTime()
        + TimeUnit.MILLISECONDS.toNanos(Math.clamp(timeoutMs, MIN_TIMEOUT_MS, MAX_TIMEOUT_MS));
  }

  /** Rejects a change that has not started by the deadline. */
  public static void checkDeadline(long deadlineNanos) {
    if (System.nanoTime() - deadlineNanos > 0) {
      throw new ServiceException(
          ErrorCode.NOT_READY, "the request timed out before this change was started");
    }
  }

  /** Returns the rejection for an item that appears more than once in a request. */
  static ServiceException duplicateEntry() {
    return new ServiceException(ErrorCode.INVALID_REQUEST, "duplicate entry in the request");
  }

  /**
   * Translates the rejection of a request about a topic. Any broker on the controller's node can
   * apply a metadata change.
   */
  public static ApiError errorOf(ServiceException rejection) {
    return errorOf(rejection, Errors.TOPIC_AUTHORIZATION_FAILED);
  }

  /**
   * Like {@link #errorOf(ServiceException)}, for a resource type with its own authorization error.
   */
  static ApiError errorOf(ServiceException rejection, Errors authorizationError) {
    Errors error =
        switch (rejection.code()) {
          case FORBIDDEN -> authorizationError;
          case INVALID_REQUEST -> errorOfField(rejection.error());
          case NO_LEADER -> Errors.REQUEST_TIMED_OUT;
          case COORDINATOR_CHANGED -> Errors.NOT_CONTROLLER;
          default -> ErrorCodes.of(rejection.code());
        };
    return new ApiError(error, rejection.error().detail());
  }

  private static Errors errorOfField(ServiceError error) {
    return error.attributes().stream()
        .filter(ErrorDetail.Field.class::isInstance)
        .map(attribute -> ((ErrorDetail.Field) attribute).name())
        .findAny()
        .map(field ->
            switch (field) {
              case "name" -> Errors.INVALID_TOPIC_EXCEPTION;
              case "partitions" -> Errors.INVALID_PARTITIONS;
              case "replication_factor" -> Errors.INVALID_REPLICATION_FACTOR;
              default -> Errors.INVALID_CONFIG;
            })
        .orElse(Errors.INVALID_REQUEST);
  }

  public static Uuid toKafkaUuid(UUID id) {
    return new Uuid(id.getMostSignificantBits(), id.getLeastSignificantBits());
  }

  public static UUID toJavaUuid(Uuid id) {
    return new UUID(id.getMostSignificantBits(), id.getLeastSignificantBits());
  }
}
