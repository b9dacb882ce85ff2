package io.ottla.testkit.stability;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests changes to a TypeScript library. Each row has a text of the sample, its replacement, and a
 * part of the expected message.
 */
class NodeSurfaceTest {
  private static final String SAMPLE =
      """
      /** @stable */
      export interface SendOptions {
        key?: string | null;
      }

      /** A receipt. @stable */
      export type Receipt = { offset: number; state: 'new' | 'old' };

      /** @experimental */
      export class Trial {}

      /**
       * A client.
       *
       * @stable
       */
      export class Client {
        readonly url: string;
        /** @experimental */
        readonly trial: Trial;
        #count = 0;

        async send(topic: string, options: SendOptions = {}): Promise<Receipt> {
          return this.#post(topic);
        }
      }
      """;

  private final Changes changes =
      new Changes(
          SAMPLE, (surface, code) -> ScriptSurface.addNode(surface, Map.of("ottla.ts", code)));

  @ParameterizedTest
  @CsvSource(
      delimiterString = "~",
      quoteCharacter = '`',
      textBlock =
          """
          export class Client ~ class Client ~ stable: node Client
          ` * @stable` ~ ` * @experimental` ~ stable: node Client
          send( ~ publish( ~ Client.send
          topic: string ~ topic: number ~ accepts string
          ` = {})` ~ ) ~ requires #1
          Promise<Receipt> ~ Promise<void> ~ send result
          url: string ~ url?: string ~ url is always present
          offset: number ~ offset: bigint ~ Receipt.offset is
          key?: ~ key: ~ SendOptions requires key
          string | null ~ string ~ accepts null
          key?: ~ id: string;\\n  key?: ~ SendOptions requires id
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
          ` = {})` ~ ` = {}, signal?: AbortSignal)`
          topic: string ~ name: string | URL
          key?: ~ id?: string;\\n  key?:
          offset: number ~ partition: number; offset: number
          'old' ~ 'old' | 'lost'
          trial: Trial ~ attempt: Trial
          `#count` ~ `#total`
          this.#post ~ this.#put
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
          receipt. @stable ~ receipt. ~ node Receipt must be marked
          url: string ~ url: Trial ~ Trial is not stable
          """)
  void rejectsFaultyDeclaration(String text, String replacement, String message) {
    assertThat(changes.errorsAfter(text, replacement))
        .anyMatch(error -> error.contains(message), message);
  }
}
