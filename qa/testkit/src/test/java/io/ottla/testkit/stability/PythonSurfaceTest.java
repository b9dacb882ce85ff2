package io.ottla.testkit.stability;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests changes to a Python library. Each row has a text of the sample, its replacement, and a part
 * of the expected message.
 */
class PythonSurfaceTest {
  private static final String SAMPLE =
      """
      @dataclass(frozen=True)
      class Receipt:
          \"""A receipt. Stability: stable.\"""

          offset: int


      class Trial:
          \"""Stability: experimental.\"""


      class Client:
          \"""A client.

          Stability: stable.
          \"""

          def __init__(self) -> None:
              self.url: str = "u"
              #: Stability: experimental.
              self.trial = Trial()
              self._count = 0

          @property
          def is_open(self) -> bool:
              return True

          def send(
              self, topic: str, value: object, *, key: str | None = None, delay: float = 0,
              priority: int = 0,  # Stability: experimental.
          ) -> Receipt:
              \"""Sends.\"""
              return self._post(topic)
      """;

  private final Changes changes =
      new Changes(
          SAMPLE,
          (surface, code) ->
              ScriptSurface.addPython(surface, Map.of("__init__.py", "", "client.py", code)));

  @ParameterizedTest
  @CsvSource(
      delimiterString = "~",
      quoteCharacter = '`',
      textBlock =
          """
          class Client ~ class _Client ~ stable: python Client
          Sends. ~ Stability: experimental. ~ Client.send
          def send ~ def publish ~ Client.send
          def send ~ async def send ~ Client.send
          key: str ~ name: str ~ takes key
          topic: str, value: object ~ value: object, topic: str ~ takes topic at 0
          value: object, * ~ *, value: object ~ takes value at 1
          float = 0 ~ float ~ requires delay
          str | None ~ str ~ accepts None
          -> Receipt ~ -> None ~ send result
          @property ~ `` ~ is_open
          self.url ~ self.address ~ Client.url
          offset: int ~ offset: str ~ Receipt.offset is
          """)
  void detectsIncompatibleChange(String text, String replacement, String message) {
    assertThat(changes.after(text, replacement))
        .anyMatch(change -> change.contains(message), message);
  }

  @ParameterizedTest
  @CsvSource(
      delimiterString = "~",
      quoteCharacter = '`',
      textBlock =
          """
          delay: float = 0 ~ wait: int = 1, delay: float = 0
          topic: str ~ topic: str | bytes
          value: object, ~ value: object = None,
          offset: int ~ offset: int\\n    partition: int
          self.trial ~ self.attempt
          self._count ~ self._total
          priority: int ~ rank: int
          """)
  void allowsCompatibleChange(String text, String replacement) {
    assertThat(changes.after(text, replacement)).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiterString = "~",
      quoteCharacter = '`',
      textBlock =
          """
          receipt. Stability: stable. ~ receipt. ~ python Receipt must be marked
          offset: int ~ offset: Trial ~ Trial is not stable
          """)
  void rejectsFaultyDeclaration(String text, String replacement, String message) {
    assertThat(changes.errorsAfter(text, replacement))
        .anyMatch(error -> error.contains(message), message);
  }
}
