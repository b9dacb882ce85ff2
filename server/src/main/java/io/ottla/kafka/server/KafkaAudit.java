package io.ottla.kafka.server;

import io.ottla.security.audit.AuditEntry.AuditOutcome;
import io.ottla.security.audit.AuditLog;
import io.ottla.security.authentication.Principal;
import java.net.InetAddress;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;

/** Selects the Kafka requests that are audited, and writes their entries. Stateless. */
final class KafkaAudit {
  /** The administrative APIs that modify state, and are therefore always audited. */
  static final Set<ApiKeys> MUTATING_APIS =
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

  private KafkaAudit() {}

  /**
   * Writes an entry for a change or a denied request.
   *
   * @param principal empty if the client is not authenticated
   * @param fields the details of a change; empty for other requests
   * @param error see {@link #primaryError}
   */
  static void write(
      AuditLog log,
      Optional<Principal> principal,
      InetAddress client,
      ApiKeys api,
      String fields,
      Errors error) {
    log.write(
        ACCESS_ERRORS.contains(error) ? AuditOutcome.DENIED : AuditOutcome.CHANGED,
        principal,
        client.getHostAddress(),
        new AuditLog.Operation("kafka", api.name, "", fields, error.name()));
  }

  /**
   * Returns one representative error of a response, or {@link Errors#NONE} if it has none. Access
   * errors take precedence, so that other errors cannot hide them.
   */
  static Errors primaryError(AbstractResponse response) {
    Errors selected = Errors.NONE;
    for (Errors error : response.errorCounts().keySet()) {
      if (selected == Errors.NONE || ACCESS_ERRORS.contains(error)) {
        selected = error;
      }
    }
    return selected;
  }
}
