package io.ottla.http.handler.audit;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.http.handler.audit.AuditEntry.AuditOutcome;
import java.time.Instant;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class AuditEntriesTest {
  private static final Set<AuditOutcome> ALL_KINDS = EnumSet.allOf(AuditOutcome.class);

  private final AuditEntries entries = new AuditEntries();

  private void add(AuditOutcome kind, String path) {
    entries.add(new AuditEntry(Instant.EPOCH, kind, "me", "id", "::1", "POST", path, "", 200));
  }

  private List<String> paths(Set<AuditOutcome> kinds, int limit) {
    return entries.newest(kinds, limit).stream().map(AuditEntry::path).toList();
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
    for (int i = 0; i <= AuditEntries.MAX_ENTRIES_PER_OUTCOME; i++) {
      add(AuditOutcome.DENIED, "/" + i);
    }

    assertThat(paths(Set.of(AuditOutcome.DENIED), Integer.MAX_VALUE))
        .hasSize(AuditEntries.MAX_ENTRIES_PER_OUTCOME)
        .endsWith("/2", "/1");
    assertThat(paths(ALL_KINDS, Integer.MAX_VALUE)).endsWith("/change");
  }
}
