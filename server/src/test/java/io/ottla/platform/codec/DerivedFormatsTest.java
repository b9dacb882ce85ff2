package io.ottla.platform.codec;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.testkit.Golden;
import java.io.IOException;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Pins the derived formats. Sample bytes alone could miss two components of one type that change
 * places, because the samples pass them by position.
 */
class DerivedFormatsTest {
  @Test
  void layoutsMatchGoldenFile() throws IOException {
    Golden golden = Golden.named("derived-formats");

    DerivedFormats.all()
        .forEach((name, codec) -> {
          boolean isHandWritten = codec.layout().equals(codec.type().getSimpleName());
          if (!isHandWritten) {
            golden.add(name, codec.layout());
          }
        });

    golden.verify();
  }

  /** Otherwise it would be missing from the golden file and from the fuzzer. */
  @Test
  void everyDerivedCodecIsTheValueOfAStaticField() throws IOException {
    var statements =
        DerivedFormats.sources().values().stream()
            .map(source -> source.replaceAll("(?s)/\\*.*?\\*/|//[^\n]*", ""))
            .flatMap(source -> Stream.of(source.split("[;{}]")))
            .filter(statement -> statement.matches("(?s).*RecordCodecs\\s*[.:].*"));

    assertThat(statements)
        .isNotEmpty()
        .allMatch(statement ->
            statement.matches(
                "(?s)[\\s\\w]*static final BinaryCodec<[^=]*=\\s*RecordCodecs\\.\\w+\\(.*"));
  }
}
