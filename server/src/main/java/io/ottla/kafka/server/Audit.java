package io.ottla.kafka.server;

import io.ottla.security.authentication.Principal;
import java.net.InetAddress;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;

/** Gets to know who changes what, and who is refused. Thread-safe. */
@FunctionalInterface
public interface Audit {
  /** Takes no notes. */
  Audit NONE = _ -> {};

  /** The APIs that need an operator and change something. */
  Set<ApiKeys> CHANGES =
      Set.of(
          ApiKeys.CREATE_TOPICS,
          ApiKeys.DELETE_TOPICS,
          ApiKeys.CREATE_PARTITIONS,
          ApiKeys.ALTER_CONFIGS,
          ApiKeys.INCREMENTAL_ALTER_CONFIGS,
          ApiKeys.DELETE_RECORDS,
          ApiKeys.DELETE_GROUPS,
          ApiKeys.ALTER_SHARE_GROUP_OFFSETS,
          ApiKeys.DELETE_SHARE_GROUP_OFFSETS,
          ApiKeys.OFFSET_DELETE);

  /** The errors of requests that were refused because of their caller. */
  Set<Errors> DENIED =
      Set.of(
          Errors.TOPIC_AUTHORIZATION_FAILED,
          Errors.GROUP_AUTHORIZATION_FAILED,
          Errors.CLUSTER_AUTHORIZATION_FAILED,
          Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED,
          Errors.SASL_AUTHENTICATION_FAILED);

  /**
   * A change, or a refusal. Immutable.
   *
   * @param caller the caller; empty if it is not known
   * @param api the name of the API, such as {@code CreateTopics}
   * @param fields the fields of a change, as a text; empty for other requests
   * @param outcome what became of the request
   */
  record AuditNote(
      Optional<Principal> caller,
      InetAddress client,
      String api,
      String fields,
      AuditOutcome outcome) {}

  /** The outcome of a request. */
  enum AuditOutcome {
    /** The change was made. */
    DONE,
    /** The change failed, at least in part. */
    FAILED,
    /** The caller has no right to it, or is not known. */
    DENIED
  }

  /** Takes note of an entry. Must not block. */
  void add(AuditNote entry);

  /**
   * Returns the error that stands for an answer; {@link Errors#NONE} if it has none. A denial comes
   * first, so that no other error hides it.
   */
  static Errors errorOf(AbstractResponse answer) {
    Errors chosen = Errors.NONE;
    for (Errors error : answer.errorCounts().keySet()) {
      if (chosen == Errors.NONE || DENIED.contains(error)) {
        chosen = error;
      }
    }
    return chosen;
  }
}
