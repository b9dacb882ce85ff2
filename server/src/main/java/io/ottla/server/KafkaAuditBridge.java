package io.ottla.server;

import io.ottla.http.handler.audit.AuditEntry;
import io.ottla.http.handler.metrics.KafkaStats;
import io.ottla.kafka.server.Audit;
import io.ottla.kafka.server.KafkaServer;
import io.ottla.security.authentication.Principal;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Adapts the Kafka server's audit events and counters to the HTTP server's audit log and metrics.
 * Stateless.
 */
final class KafkaAuditBridge {
  private static final String PROTOCOL = "KAFKA";
  private static final String UNKNOWN = "-";
  private static final int STATUS_OK = 200;
  private static final int STATUS_BAD_REQUEST = 400;
  private static final int STATUS_FORBIDDEN = 403;

  private KafkaAuditBridge() {}

  /** Converts a Kafka audit event to an audit log entry with the equivalent HTTP status. */
  static AuditEntry toAuditEntry(Audit.Entry event) {
    boolean isDenied = event.outcome() == Audit.Outcome.DENIED;
    return new AuditEntry(
        Instant.now().truncatedTo(ChronoUnit.MILLIS),
        isDenied ? AuditEntry.AuditOutcome.DENIED : AuditEntry.AuditOutcome.CHANGED,
        event.principal().map(Principal::name).orElse(UNKNOWN),
        event.principal().map(Principal::credentialId).orElse(UNKNOWN),
        event.clientAddress().getHostAddress(),
        PROTOCOL,
        event.api(),
        event.fields(),
        switch (event.outcome()) {
          case DONE -> STATUS_OK;
          case FAILED -> STATUS_BAD_REQUEST;
          case DENIED -> STATUS_FORBIDDEN;
        });
  }

  /** Returns the current statistics of the Kafka server. */
  static KafkaStats stats(KafkaServer server) {
    return new KafkaStats(
        server.openConnections(),
        server.counts().rejectedConnections(),
        server.counts().apis().entrySet().stream()
            .map(
                api ->
                    new KafkaStats.ApiStats(
                        api.getKey(),
                        api.getValue().latencyNanos(),
                        api.getValue().errors().entrySet().stream()
                            .collect(
                                Collectors.toMap(
                                    Map.Entry::getKey, error -> error.getValue().sum())),
                        api.getValue().failures().sum(),
                        api.getValue().receivedBytes().sum(),
                        api.getValue().sentBytes().sum()))
            .toList());
  }
}
