package io.ottla.http.handler.console;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests JavaScript modules that cannot be bundled. {@code ConsoleTest} runs the real bundle in a
 * browser.
 */
class BundleTest {
  @ParameterizedTest
  @CsvSource({
    "import { a } from './app.js';, import cycle in console module app.js",
    "import { a } from './none.js';, console file not found: none.js",
    "import { a as b } from './app.js';, unsupported import or export",
    "export let changing = 1;, unsupported import or export"
  })
  void rejectsModuleThatCannotBeBundledCorrectly(String line, String reason) {
    byte[] empty = {};
    var sources =
        Map.of(
            "preact.umd.js",
            empty,
            "hooks.umd.js",
            empty,
            "uPlot.iife.min.js",
            empty,
            "app.js",
            line.getBytes(UTF_8));

    assertThatIllegalStateException()
        .isThrownBy(() -> Bundle.of(sources))
        .withMessageContaining(reason);
  }
}
