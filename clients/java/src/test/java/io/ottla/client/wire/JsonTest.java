package io.ottla.client.wire;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.ref.WeakReference;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

class JsonTest {
  /** The parser's symbol table would otherwise retain up to 6,000 field names of any length. */
  @Test
  void doesNotRetainFieldNamesAfterParsing() {
    WeakReference<Object> name = firstFieldName("{\"a name that somebody made up\":1}");

    Awaitility.await()
        .untilAsserted(() -> {
          System.gc();
          assertThat(name.get()).isNull();
        });
  }

  private static WeakReference<Object> firstFieldName(String document) {
    Object parsed = Json.read(document.getBytes(StandardCharsets.UTF_8));
    return new WeakReference<>(((Map<?, ?>) parsed).keySet().iterator().next());
  }
}
