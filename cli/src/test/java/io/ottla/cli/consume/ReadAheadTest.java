package io.ottla.cli.consume;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class ReadAheadTest {
  @AutoClose private final ReadAhead readAhead = new ReadAhead();

  @Test
  void pagesCountTowardTheLimitUntilTheyAreAwaited() throws InterruptedException {
    Future<String> failed =
        readAhead.start(() -> {
          throw new IOException("no response");
        });
    for (int i = 1; i < ReadAhead.MAX_PAGES; i++) {
      assertThat(readAhead.start(() -> "unused")).isNotNull();
    }

    assertThat(readAhead.start(() -> "rejected")).isNull();
    assertThat(readAhead.await(failed)).isNull();
    assertThat(readAhead.await(readAhead.start(() -> "first"))).isEqualTo("first");
    assertThat(readAhead.await(readAhead.start(() -> "second"))).isEqualTo("second");
  }
}
