package io.ottla.http.caller;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.http.caller.AuditEntry.Outcome;
import java.time.Instant;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class AuditEntriesTest {
  private static final Set<Outcome> ALL = EnumSet.allOf(Outcome.class);

  private final AuditEntries entries = new AuditEntries();

  private void add(Outcome outcome, String path) {
    entries.add(new AuditEntry(Instant.EPOCH, outcome, "me", "id", "::1", "POST", path, "", 200));
  }

  private List<String> paths(Set<Outcome> outcomes, int most) {
    return entries.newest(outcomes, most).stream().map(AuditEntry::path).toList();
  }

  @Test
  void theNewestEntriesComeFirstWhateverTheirKind() {
    add(Outcome.CHANGED, "/1");
    add(Outcome.DENIED, "/2");
    add(Outcome.CHANGED, "/3");

    assertThat(paths(ALL, 10)).containsExactly("/3", "/2", "/1");
    assertThat(paths(ALL, 2)).containsExactly("/3", "/2");
    assertThat(paths(Set.of(Outcome.CHANGED), 10)).containsExactly("/3", "/1");
  }

  @Test
  void manyRefusalsDisplaceOlderRefusalsButNoChange() {
    add(Outcome.CHANGED, "/change");
    for (int i = 0; i <= AuditEntries.MOST_OF_A_KIND; i++) {
      add(Outcome.DENIED, "/" + i);
    }

    assertThat(paths(Set.of(Outcome.DENIED), Integer.MAX_VALUE))
        .hasSize(AuditEntries.MOST_OF_A_KIND)
        .endsWith("/2", "/1");
    assertThat(paths(ALL, Integer.MAX_VALUE)).endsWith("/change");
  }
}
