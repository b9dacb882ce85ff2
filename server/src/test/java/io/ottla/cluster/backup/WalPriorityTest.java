package io.ottla.cluster.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.platform.time.GuardedClock;
import io.ottla.storage.bucket.Content;
import java.io.IOException;
import java.io.InputStream;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class WalPriorityTest {
  /** Ten seconds pass between two readings, so the WAL is late at once, and no pause lasts. */
  private static final class FastTime implements GuardedClock.TimeSource {
    private long nowMs = 1L << 40;

    @Override
    public Instant instant() {
      return Instant.ofEpochMilli(nowMs);
    }

    @Override
    public long nanoTime() {
      nowMs += 10_000;
      return TimeUnit.MILLISECONDS.toNanos(nowMs);
    }
  }

  @Test
  void trickleDoesNotGrowWithTheBufferOfTheStore() throws IOException {
    var priority = new WalPriority(GuardedClock.start(new FastTime(), Optional.empty()));
    byte[] buffer = new byte[256 << 10];

    try (InputStream snapshot = priority.pace(Content.of(new byte[1 << 20])).open()) {
      int whileLate = priority.upload(List.of(), _ -> snapshot.read(buffer));

      assertThat(whileLate).isEqualTo(4096);
      assertThat(snapshot.read(buffer)).isEqualTo(buffer.length);
    }
  }
}
