package io.ottla.testkit.stability;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests changes to a Java library. Each row has a text of the sample, its replacement, and a part
 * of the expected message.
 */
@Tag("merge")
class JavaSurfaceTest {
  private static final String SAMPLE =
      """
      package io.ottla.client;

      @interface Stable {}
      @interface Experimental {}
      class Hidden {}

      @Stable
      public interface Client extends AutoCloseable {
        long send(String topic);
        default void flush() {}
        @Experimental default void trial() {}

        record Receipt(long offset) {}
        enum Codec { NONE, GZIP }
      }
      """;

  private final Changes changes = new Changes(SAMPLE, this::read);

  @TempDir private Path directory;

  private void read(Surface surface, String code) {
    try {
      JavaSurface.addTo(
          surface, List.of(Files.writeString(directory.resolve("Client.java"), code)));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiterString = "~",
      quoteCharacter = '`',
      textBlock =
          """
          @Stable ~ @Experimental ~ stable: java io.ottla.client.Client
          Receipt ~ Result ~ Client.Receipt
          flush ~ sync ~ flush()
          String topic ~ int topic ~ send(java.lang.String)
          long send ~ int send ~ returns long
          topic); ~ topic) throws Exception; ~ requires handling
          default void flush() {} ~ void flush(); ~ requires an implementation of flush()
          default void flush ~ static void flush ~ is not static
          extends AutoCloseable ~ `` ~ extends java.lang.AutoCloseable
          long offset ~ long offset, int partition ~ <init>(long)
          NONE, GZIP ~ NONE ~ Codec.GZIP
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
          trial ~ attempt
          String topic ~ String name
          record Receipt ~ default void more() {} record Receipt
          GZIP ~ GZIP, ZSTD
          class Hidden ~ class Other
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
          @Stable ~ `` ~ Client must be marked
          long send ~ Hidden send ~ Hidden is not stable
          """)
  void rejectsFaultyDeclaration(String text, String replacement, String message) {
    assertThat(changes.errorsAfter(text, replacement))
        .anyMatch(error -> error.contains(message), message);
  }
}
