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

/** Brings what Kafka's clients do into the audit log and the metrics of HTTP. Stateless. */
final class KafkaAuditBridge {
  private static final String PROTOCOL = "KAFKA";
  private static final String UNKNOWN = "-";
  private static final int DONE = 200;
  private static final int FAILED = 400;
  private static final int DENIED = 403;

  private KafkaAuditBridge() {}

  /** Returns an entry of the audit log, with the status that HTTP would have. */
  static AuditEntry entry(Audit.Entry noted) {
    boolean isDenied = noted.outcome() == Audit.Outcome.DENIED;
    return new AuditEntry(
        Instant.now().truncatedTo(ChronoUnit.MILLIS),
        isDenied ? AuditEntry.AuditKind.DENIED : AuditEntry.AuditKind.CHANGED,
        noted.principal().map(Principal::name).orElse(UNKNOWN),
        noted.principal().map(Principal::credentialId).orElse(UNKNOWN),
        noted.clientAddress().getHostAddress(),
        PROTOCOL,
        noted.api(),
        noted.fields(),
        switch (noted.outcome()) {
          case DONE -> DONE;
          case FAILED -> FAILED;
          case DENIED -> DENIED;
        });
  }

  /** Returns the counts of a server at this moment. */
  static KafkaStats numbers(KafkaServer server) {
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
