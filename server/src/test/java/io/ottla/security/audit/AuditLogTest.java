package io.ottla.security.audit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.ottla.platform.result.PageRequest;
import io.ottla.security.audit.AuditEntry.AuditOutcome;
import io.ottla.security.authentication.Authentication;
import io.ottla.security.authentication.Principal;
import io.ottla.security.authentication.RateLimits;
import io.ottla.security.authorization.Permissions;
import java.time.Instant;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class AuditLogTest {
  private static final Set<AuditOutcome> ALL_KINDS = EnumSet.allOf(AuditOutcome.class);

  private Instant now = Instant.EPOCH;
  private final AuditLog log = new AuditLog(() -> now);

  private void add(AuditOutcome kind, String path) {
    log.write(kind, AuditLog.Details.ofRequest(""), origin(path));
  }

  private static AuditedRequest.Origin origin(String path) {
    return new AuditedRequest.Origin(Optional.of(Principal.ANONYMOUS), "::1", "http", "POST", path);
  }

  private void readWebhook(String name) {
    log.write(
        AuditOutcome.REVEALED,
        new AuditLog.Details(OperationType.WEBHOOK_READ, "c1", name, Map.of(), ""),
        origin("/" + name));
  }

  @Test
  void repeatedReadOfWebhookIsLoggedAgainAfterAChangeOrSomeTime() {
    readWebhook("a");
    readWebhook("a");
    readWebhook("b");
    add(AuditOutcome.CHANGED, "/change");
    readWebhook("a");
    readWebhook("a");
    now = now.plus(AuditLog.REPEATED_READ_WINDOW);
    readWebhook("a");

    assertThat(paths(ALL_KINDS, 10).reversed()).containsExactly("/a", "/b", "/change", "/a", "/a");
  }

  @Test
  void principalWithoutPermissionsCannotFloodTheLog() {
    for (int i = 0; i < 100; i++) {
      var eve =
          new Principal("eve", Permissions.NONE, RateLimits.NONE, "c" + i, Authentication.PROVIDER);
      var origin = new AuditedRequest.Origin(Optional.of(eve), "::" + i, "http", "GET", "/");
      new AuditedRequest(log, () -> origin).deny("forbidden");
    }

    assertThat(paths(ALL_KINDS, 100)).hasSizeBetween(10, 20);
  }

  @Test
  void oneRequestCannotFloodTheLogWithDenials() {
    var request = new AuditedRequest(log, () -> origin("/topic"));
    for (int i = 0; i < 2 * AuditedRequest.MAX_DENIALS; i++) {
      request.call(() -> AuditedOperation.begin(OperationType.TOPIC_CREATE, "t"));
    }

    request.deny("forbidden");

    assertThat(log.newest(ALL_KINDS, PageRequest.first(1_000)).items())
        .hasSize(AuditedRequest.MAX_DENIALS + 1)
        .first()
        .returns("further_denials_omitted", AuditEntry::error);
  }

  @Test
  void operationThatAnExceptionLeavesRunningGetsTheErrorOfTheRequest() {
    var request = new AuditedRequest(log, () -> origin("/topic"));
    request.call(
        () -> AuditedOperation.begin(OperationType.TOPIC_CREATE, "t").with("partitions", 3));

    request.fail("internal_error", true);

    assertThat(log.newest(ALL_KINDS, PageRequest.first(10)).items())
        .extracting(
            AuditEntry::outcome, AuditEntry::resource, AuditEntry::fields, AuditEntry::error)
        .containsExactly(
            tuple(AuditOutcome.FAILED, "t", Map.of("partitions", "3"), "internal_error"));
  }

  @Test
  void escapedValueCannotEndItsFieldOrLine() {
    assertThat(LogValues.escape("a \"b\"\n"))
        .isEqualTo(String.join("\\", "a", "u0020", "u0022b", "u0022", "u000a"));
  }

  private List<String> paths(Set<AuditOutcome> kinds, int limit) {
    return log.newest(kinds, PageRequest.first(limit)).items().stream()
        .map(AuditEntry::path)
        .toList();
  }

  @Test
  void returnsNewestEntriesFirstAcrossKinds() {
    add(AuditOutcome.CHANGED, "/1");
    add(AuditOutcome.DENIED, "/2");
    add(AuditOutcome.CHANGED, "/3");

    assertThat(paths(ALL_KINDS, 10)).containsExactly("/3", "/2", "/1");
    assertThat(paths(ALL_KINDS, 2)).containsExactly("/3", "/2");
    assertThat(paths(Set.of(AuditOutcome.CHANGED), 10)).containsExactly("/3", "/1");
  }

  @Test
  void deniedRequestsEvictOlderDenialsButNotChanges() {
    add(AuditOutcome.CHANGED, "/change");
    for (int i = 0; i <= AuditLog.MAX_ENTRIES_PER_OUTCOME; i++) {
      add(AuditOutcome.DENIED, "/" + i);
    }

    assertThat(paths(Set.of(AuditOutcome.DENIED), Integer.MAX_VALUE))
        .hasSize(AuditLog.MAX_ENTRIES_PER_OUTCOME)
        .endsWith("/2", "/1");
    assertThat(paths(ALL_KINDS, Integer.MAX_VALUE)).endsWith("/change");
  }

  @Test
  void clientCannotForgeValuesOrLines() {
    add(AuditOutcome.DENIED, "/a status=200\n" + "x".repeat(1_000));

    assertThat(paths(ALL_KINDS, 1).getFirst()).startsWith("/a?status=200?x").hasSize(200);
  }
}
