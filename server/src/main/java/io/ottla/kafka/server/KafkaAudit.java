package io.ottla.kafka.server;

import io.ottla.security.audit.AuditedRequest;
import java.util.Collection;
import java.util.Set;
import org.apache.kafka.common.message.AddPartitionsToTxnResponseData;
import org.apache.kafka.common.message.AlterConfigsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;

/**
 * Reports the errors of Kafka requests to the audit log. Services report what they do. Stateless.
 */
final class KafkaAudit {
  /** The APIs whose failures are logged even if they occur outside of a service. */
  static final Set<ApiKeys> ADMINISTRATIVE_APIS =
      Set.of(
          ApiKeys.CREATE_TOPICS,
          ApiKeys.DELETE_TOPICS,
          ApiKeys.CREATE_PARTITIONS,
          ApiKeys.ALTER_PARTITION_REASSIGNMENTS,
          ApiKeys.ALTER_CONFIGS,
          ApiKeys.INCREMENTAL_ALTER_CONFIGS,
          ApiKeys.DELETE_RECORDS,
          ApiKeys.DELETE_GROUPS,
          ApiKeys.ALTER_SHARE_GROUP_OFFSETS,
          ApiKeys.DELETE_SHARE_GROUP_OFFSETS,
          ApiKeys.OFFSET_DELETE);

  /** The errors that indicate an authentication or authorization failure. */
  static final Set<Errors> ACCESS_ERRORS =
      Set.of(
          Errors.TOPIC_AUTHORIZATION_FAILED,
          Errors.GROUP_AUTHORIZATION_FAILED,
          Errors.CLUSTER_AUTHORIZATION_FAILED,
          Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED,
          Errors.SASL_AUTHENTICATION_FAILED);

  /** The errors after which a client sends its request to another broker, which then logs it. */
  private static final Set<Errors> REDIRECTIONS =
      Set.of(Errors.NOT_CONTROLLER, Errors.NOT_COORDINATOR, Errors.NOT_LEADER_OR_FOLLOWER);

  private KafkaAudit() {}

  /**
   * Reports the result of a request.
   *
   * @param error see {@link #primaryError}
   */
  static void report(AuditedRequest request, ApiKeys api, Errors error) {
    if (ACCESS_ERRORS.contains(error)) {
      request.deny(error.name());
    } else if (error != Errors.NONE) {
      request.fail(
          error.name(), ADMINISTRATIVE_APIS.contains(api) && !REDIRECTIONS.contains(error));
    }
  }

  /**
   * Returns one representative error of a response, or {@link Errors#NONE} if it has none. Access
   * errors take precedence, so that other errors cannot hide them.
   */
  static Errors primaryError(AbstractResponse response) {
    Errors selected = Errors.NONE;
    for (Errors error : errorsOf(response)) {
      if (selected == Errors.NONE || ACCESS_ERRORS.contains(error)) {
        selected = error;
      }
    }
    return selected;
  }

  /**
   * For two APIs, the library first builds a map by resource, which fails or takes quadratic time.
   */
  private static Collection<Errors> errorsOf(AbstractResponse response) {
    return switch (response.data()) {
      case AlterConfigsResponseData data ->
          data.responses().stream().map(result -> Errors.forCode(result.errorCode())).toList();
      case AddPartitionsToTxnResponseData data ->
          data.resultsByTopicV3AndBelow().stream()
              .flatMap(topic -> topic.resultsByPartition().stream())
              .map(result -> Errors.forCode(result.partitionErrorCode()))
              .toList();
      default -> response.errorCounts().keySet();
    };
  }
}
