package io.ottla.client.wire;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.ref.WeakReference;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

class JsonTest {
  /** A parser's table of names would keep up to 6,000 of them, whatever their lengths. */
  @Test
  void namesAreForgottenWithTheirDocument() {
    WeakReference<Object> name = nameOf("{\"a name that somebody made up\":1}");

    Awaitility.await()
        .untilAsserted(
            () -> {
              System.gc();
              assertThat(name.get()).isNull();
            });
  }

  private static WeakReference<Object> nameOf(String document) {
    Object parsed = Json.read(document.getBytes(StandardCharsets.UTF_8));
    return new WeakReference<>(((Map<?, ?>) parsed).keySet().iterator().next());
  }
}
