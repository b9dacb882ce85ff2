package io.ottla.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

class WiringTest {
  private static final long DEFAULT_HEAP_BYTES = 512L << 20;

  @Test
  void exampleContainerMemoryLimitEqualsServerRequirement() throws IOException {
    Matcher limit =
        Pattern.compile("mem_limit: (\\d+)m")
            .matcher(Files.readString(Path.of("../distribution/docker/compose.yaml")));
    assertThat(limit.find()).isTrue();
    long limitBytes = Long.parseLong(limit.group(1)) << 20;

    assertThat(Wiring.memoryWarning(DEFAULT_HEAP_BYTES, limitBytes)).isEmpty();
    assertThat(Wiring.memoryWarning(DEFAULT_HEAP_BYTES, limitBytes - 1).orElseThrow())
        .contains("neededBytes=" + limitBytes);
  }
}
