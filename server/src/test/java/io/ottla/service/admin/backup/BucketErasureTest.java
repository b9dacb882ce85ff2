package io.ottla.service.admin.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.backup.archive.BackupLease;
import io.ottla.service.admin.backup.BackupListing.Entry;
import io.ottla.service.admin.backup.BackupListing.State;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BucketErasureTest {
  private static final Instant NOW = Instant.parse("2026-01-31T12:00:00Z");

  /** The ages of the restore points are in days. An empty one is unknown. */
  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # state, oldest, newest, has another holder, warning
          ACTIVE,     5, 0, false,
          ACTIVE,     6, 0, false, worked again
          ACTIVE,     0, 0, true,  backup retire
          FAILING,    6, 3, false, worked again
          FAILING,     , 6, false, worked again
          FAILING,     ,  , false,
          FENCED,     6, 6, true,  worked again
          FENCED,     3, 0, true,
          DRILL,      9, 0, true,
          DELETED,    5, 2, true,
          DELETED,    6, 2, false, backup delete
          STANDALONE, 6, 6, false, backup delete
          DETACHED,   9, 1, true,
          DETACHED,   9, 6, false, backup delete
          """)
  void warnsOfOldRestorePointsAndOtherHolders(
      State state, Integer oldest, Integer newest, boolean hasOtherHolder, String expected) {
    var backup =
        new Entry(
            "main",
            new UUID(1, 1),
            state,
            daysAgo(oldest),
            daysAgo(newest),
            OptionalLong.empty(),
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            hasOtherHolder ? List.of(new BackupLease(new UUID(2, 2), 1, 0, false)) : List.of());

    Optional<String> warning = new BucketErasure(Duration.ofDays(5), NOW).findWarning(backup);

    if (expected == null) {
      assertThat(warning).isEmpty();
    } else {
      assertThat(warning.orElseThrow()).contains(expected);
    }
  }

  @Test
  void warnsIfGarbageCollectionFails() {
    var backup =
        new Entry(
            "main",
            new UUID(1, 1),
            State.ACTIVE,
            daysAgo(1),
            daysAgo(0),
            OptionalLong.empty(),
            Optional.of("garbage collection failed: cannot delete a segment"),
            Optional.empty(),
            Optional.empty(),
            List.of());

    assertThat(new BucketErasure(Duration.ofDays(5), NOW).findWarning(backup).orElseThrow())
        .contains("garbage collection");
  }

  private static Optional<Instant> daysAgo(Integer days) {
    return Optional.ofNullable(days).map(count -> NOW.minus(Duration.ofDays(count)));
  }
}
