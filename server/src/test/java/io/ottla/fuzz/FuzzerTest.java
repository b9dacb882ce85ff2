package io.ottla.fuzz;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.fuzz.FuzzTarget.Bound;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Replays the inputs from which the fuzzers start, without Jazzer, and tests the rules by which an
 * input fails.
 */
class FuzzerTest {
  private static final Bound BOUND = new Bound(64, 2);
  private static final Pattern DIGITS = Pattern.compile("\\d+");

  /** Leaves the rest of a large seed, such as a checkpoint, to Jazzer. */
  private static final int MAX_NUMBERS_PER_SEED = 10;

  @ParameterizedTest
  @EnumSource(Fuzzer.class)
  void seedsAreAcceptedAndKeptInputsPass(Fuzzer fuzzer) throws Exception {
    Map<String, FuzzTarget> targets = new HashMap<>();
    for (FuzzTarget target : fuzzer.targets()) {
      assertThat(targets.put(target.name(), target)).isNull();
      assertThat(target.seeds().call().stream().map(seed -> new String(seed, ISO_8859_1)))
          .as(target.name())
          .isNotEmpty()
          .allMatch(seed -> target.check(seed.getBytes(ISO_8859_1)), "is accepted");
    }
    assertThat(fuzzer.keptInputs())
        .allSatisfy(file ->
            Objects.requireNonNull(targets.get(Fuzzer.targetOf(file)))
                .check(Files.readAllBytes(file)));
  }

  @ParameterizedTest
  @EnumSource(
      mode = EnumSource.Mode.EXCLUDE,
      names = {"BATCHES", "KAFKA"})
  @Tag("merge")
  void seedsPassWithExtremeNumbers(Fuzzer fuzzer) throws Exception {
    List<String> numbers =
        Files.readAllLines(Path.of("src/test/resources/fuzz/numbers.dict")).stream()
            .filter(line -> line.startsWith("\""))
            .map(line -> line.replace("\"", ""))
            .toList();
    assertThat(numbers).isNotEmpty();

    for (FuzzTarget target : fuzzer.targets()) {
      for (byte[] seed : target.seeds().call()) {
        String text = new String(seed, ISO_8859_1);
        if (text.indexOf(0) >= 0) {
          continue; // binary formats have no decimal numbers
        }
        for (MatchResult digits :
            DIGITS.matcher(text).results().limit(MAX_NUMBERS_PER_SEED).toList()) {
          for (String number : numbers) {
            String input =
                text.substring(0, digits.start()) + number + text.substring(digits.end());
            assertThatCode(() -> target.check(input.getBytes(ISO_8859_1)))
                .as("%s", input)
                .doesNotThrowAnyException();
          }
        }
      }
    }
  }

  @Test
  void onlyADeclaredExceptionIsARejection() {
    var target =
        new FuzzTarget(
                "number",
                BOUND,
                List::of,
                input -> Integer.parseInt(new String(input, 0, 1, UTF_8)) > 0)
            .rejectingWith(NumberFormatException.class);

    assertThat(target.check(new byte[] {'1'})).isTrue();
    assertThat(target.check(new byte[] {'x'})).isFalse();
    assertThatThrownBy(() -> target.check(new byte[0]))
        .isInstanceOf(AssertionError.class)
        .hasCauseInstanceOf(IndexOutOfBoundsException.class);
  }

  @Test
  void allocationMustBeInProportionToTheInput() {
    List<byte[]> buffers = new ArrayList<>();
    var target = new FuzzTarget("buffer", BOUND, List::of, _ -> buffers.add(new byte[100_000]));

    assertThat(target.check(new byte[50_000])).isTrue();
    assertThatThrownBy(() -> target.check(new byte[1]))
        .isInstanceOf(AssertionError.class)
        .hasMessageContaining("but may allocate 65538");
    assertThat(buffers).isNotEmpty();
  }

  @Test
  void theSoakRunsEveryFuzzer() throws IOException {
    List<String> ids = Stream.of(Fuzzer.values()).map(Fuzzer::id).toList();

    assertThat(Files.readString(Path.of("../qa/checks/soak-steps.sh")))
        .contains("for fuzzer in " + String.join(" ", ids) + ";");
  }
}
