package io.ottla.http.handler.audit;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.http.handler.audit.AuditEntry.AuditKind;
import java.time.Instant;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class AuditEntriesTest {
  private static final Set<AuditKind> ALL_KINDS = EnumSet.allOf(AuditKind.class);

  private final AuditEntries entries = new AuditEntries();

  private void add(AuditKind kind, String path) {
    entries.add(new AuditEntry(Instant.EPOCH, kind, "me", "id", "::1", "POST", path, "", 200));
  }

  private List<String> paths(Set<AuditKind> kinds, int limit) {
    return entries.newest(kinds, limit).stream().map(AuditEntry::path).toList();
  }

  @Test
  void returnsNewestEntriesFirstAcrossKinds() {
    add(AuditKind.CHANGED, "/1");
    add(AuditKind.DENIED, "/2");
    add(AuditKind.CHANGED, "/3");

    assertThat(paths(ALL_KINDS, 10)).containsExactly("/3", "/2", "/1");
    assertThat(paths(ALL_KINDS, 2)).containsExactly("/3", "/2");
    assertThat(paths(Set.of(AuditKind.CHANGED), 10)).containsExactly("/3", "/1");
  }

  @Test
  void deniedRequestsEvictOlderDenialsButNotChanges() {
    add(AuditKind.CHANGED, "/change");
    for (int i = 0; i <= AuditEntries.MAX_ENTRIES_PER_KIND; i++) {
      add(AuditKind.DENIED, "/" + i);
    }

    assertThat(paths(Set.of(AuditKind.DENIED), Integer.MAX_VALUE))
        .hasSize(AuditEntries.MAX_ENTRIES_PER_KIND)
        .endsWith("/2", "/1");
    assertThat(paths(ALL_KINDS, Integer.MAX_VALUE)).endsWith("/change");
  }
}
