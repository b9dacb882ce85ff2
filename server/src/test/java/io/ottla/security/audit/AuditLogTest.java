package io.ottla.security.audit;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.security.audit.AuditEntry.AuditOutcome;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class AuditLogTest {
  private static final Set<AuditOutcome> ALL_KINDS = EnumSet.allOf(AuditOutcome.class);

  private final AuditLog log = new AuditLog();

  private void add(AuditOutcome kind, String path) {
    log.write(
        kind, Optional.empty(), "::1", new AuditLog.Operation("http", "POST", path, "", "200"));
  }

  private List<String> paths(Set<AuditOutcome> kinds, int limit) {
    return log.newest(kinds, limit).stream().map(AuditEntry::path).toList();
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
