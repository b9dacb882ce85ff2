package io.ottla.content.filter;

import static io.ottla.content.filter.FilterTest.event;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.cel.common.CelAbstractSyntaxTree;
import dev.cel.common.CelOptions;
import dev.cel.common.CelValidationException;
import dev.cel.parser.CelParser;
import dev.cel.parser.CelParserFactory;
import dev.cel.parser.CelStandardMacro;
import dev.cel.runtime.CelEvaluationException;
import dev.cel.runtime.CelRuntime;
import dev.cel.runtime.CelRuntimeFactory;
import dev.cel.runtime.CelVariableResolver;
import io.ottla.content.filter.Filter.Verdict;
import io.ottla.platform.result.ServiceResult;
import io.ottla.storage.record.DecodedValue;
import io.ottla.storage.record.Header;
import io.ottla.storage.record.StoredRecord;
import io.ottla.testkit.TestScale;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the meaning of missing fields, in usual and in strict filters. */
@Tag("merge")
class EvaluationTest {
  private static final CelOptions OPTIONS =
      CelOptions.current().enableHeterogeneousNumericComparisons(true).build();
  private static final CelParser PARSER =
      CelParserFactory.standardCelParserBuilder()
          .setOptions(OPTIONS)
          .setStandardMacros(CelStandardMacro.HAS)
          .build();
  private static final CelRuntime CEL =
      CelRuntimeFactory.plannerRuntimeBuilder().setOptions(OPTIONS).build();

  private static final Map<String, Object> CLAIMS =
      Map.of("sub", "x", "n", 1, "teams", List.of("x", 1L));
  private static final List<String> FIELDS =
      List.of(
          "key",
          "headers.h",
          "value",
          "value.a",
          "value.b",
          "value['a'].c",
          "value.a[0]",
          "value.a[value.b]",
          "value.a[1u]",
          "auth.sub",
          "auth.n",
          "auth.teams",
          "auth.none");
  private static final List<String> LITERALS =
      List.of("'x'", "'1'", "0", "1", "1.0", "1u", "true", "null", "[1]", "b'x'");
  private static final List<String> VALUES =
      List.of(
          "\"x\"",
          "\"1\"",
          "\"c\"",
          "0",
          "1",
          "1.0",
          "0.5",
          "true",
          "false",
          "null",
          "[]",
          "[1,null]",
          "{}",
          "{\"c\":1}",
          "{\"c\":null}");

  private final Random random = new Random(135);

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      quoteCharacter = '`',
      textBlock =
          """
          value.test != true; MATCH; NO_MATCH
          value.test == null && value.a.b.c == null && value.note.a == null; MATCH; NO_MATCH
          value.note == null && has(value.note) && !has(value.test); MATCH; MATCH
          !has(value.a.b); MATCH; NO_MATCH
          value.cents > 5 || value.cents <= 5 || 5 < value.note; NO_MATCH; NO_MATCH
          !(value.cents > 5); MATCH; NO_MATCH
          !(value.note > 5); MATCH; NO_MATCH
          value.test; NO_MATCH; NO_MATCH
          !value.test; MATCH; NO_MATCH
          value.name.startsWith('a') || value.type.endsWith(value.name) || 'a' in value.tags; NO_MATCH; NO_MATCH
          !value.name.contains('a') && !('a' in value.tags) && value.name in [null]; MATCH; NO_MATCH
          size(value.tags) != 0 && int(headers.version) != 2; MATCH; NO_MATCH
          headers.tenant != 'a' && value.items[0].sku != 'a' && value.type.a == null; MATCH; NO_MATCH
          key == value.owner; MATCH; NO_MATCH
          value.type > 5; ERROR; ERROR
          value.type > 5 && value.cents > 5; NO_MATCH; NO_MATCH
          value.type > 5 || value.cents > 5; ERROR; ERROR
          int(value.type) == 1; ERROR; ERROR
          """)
  void missingFieldIsNullUnlessTheFilterIsStrict(String text, Verdict usual, Verdict strict) {
    EventContent event = event(null, "{\"type\":\"paid\",\"note\":null,\"items\":[]}");

    assertThat(Filter.compile(text).evaluate(event)).isEqualTo(usual);
    assertThat(Filter.compileForGrant(text).evaluate(event)).isEqualTo(strict);
  }

  @ParameterizedTest
  @ValueSource(strings = {"plain text", "7", "[1]", "null"})
  void valueThatIsNoObjectHasNoFields(String value) {
    assertThat(Filter.compile("value.a == null && !has(value.a)").evaluate(event("k", value)))
        .isEqualTo(Verdict.MATCH);
  }

  @Test
  void fieldOfAnUndecodableValueIsNotNull() {
    var record =
        new StoredRecord(0, 1, null, UTF_8.encode("\0\0\0\0\7x"), List.of())
            .withDecoded(null, new DecodedValue.Failed("unknown schema", false));

    assertThat(List.of("value.test != true", "!has(value.test)", "headers.a == 'b' && value.n > 1"))
        .map(text -> Filter.compile(text).evaluate(new EventContent("t", record)))
        .containsExactly(Verdict.ERROR, Verdict.ERROR, Verdict.NO_MATCH);
  }

  @Test
  void eventThatIsTooLargeIsNoErrorOfAFilterForAnotherCustomer() {
    EventContent event =
        event("a", "{\"to\":1,\"list\":[" + "1,".repeat(ValueParser.MAX_ELEMENTS) + "1]}");

    assertThat(List.of("key == 'b'", "value.to == 2", "key == 'a' && value.to in [1, 2]"))
        .map(condition -> Filter.compile(condition + " && 2 in value.list").evaluate(event))
        .containsExactly(Verdict.NO_MATCH, Verdict.NO_MATCH, Verdict.ERROR);
  }

  @Test
  void strictFilterMatchesLikeCelAndTheIndexChangesNoVerdict()
      throws CelValidationException, CelEvaluationException {
    for (int step = 0; step < TestScale.of(1500, 10_000); step++) {
      String text = condition(2);
      Filter strict =
          ServiceResult.of(() -> Filter.compileForGrant(text).withClaims(CLAIMS))
              .toOptional()
              .orElse(null);
      if (strict != null) {
        CelAbstractSyntaxTree parsed = PARSER.parse(text).getAst();
        for (int i = 0; i < 10; i++) {
          compare(strict, CEL.createProgram(parsed));
        }
      }
    }
  }

  private void compare(Filter strict, CelRuntime.Program reference) {
    String value =
        pick(List.of("%s", "{\"a\":%s}", "{\"b\":%s}", "{\"a\":%s,\"b\":%s}"))
            .formatted(pick(VALUES), pick(VALUES));
    EventContent event =
        event(
            random.nextBoolean() ? "x" : null,
            value,
            new Header(pick(List.of("h", "i")), "1".getBytes(UTF_8)));
    String description = strict + " on " + value;
    Verdict expected = verdictOf(reference, event);
    Verdict usual = strict.withStrictness(false).evaluate(event);
    Verdict verdict = strict.evaluate(event);
    var index = new FilterIndex<String>();
    index.put("queue", strict);

    assertThat(verdict == Verdict.MATCH).as(description).isEqualTo(expected == Verdict.MATCH);
    assertThat(expected).as(description).isIn(usual, Verdict.ERROR);
    assertThat(verdict == Verdict.ERROR).as(description).isEqualTo(usual == Verdict.ERROR);
    if (index.candidates(event).isEmpty() || strict.requiredEqualities().excludes(event)) {
      assertThat(usual).as(description).isEqualTo(Verdict.NO_MATCH);
    }
  }

  private static Verdict verdictOf(CelRuntime.Program program, EventContent event) {
    CelVariableResolver variables =
        name ->
            switch (name) {
              case "value" -> event.entireValue().map(SizedValue::value);
              case "auth" -> Optional.of(CLAIMS);
              default -> event.attribute(name);
            };
    try {
      if (program.eval(variables) instanceof Boolean matches) {
        return matches ? Verdict.MATCH : Verdict.NO_MATCH;
      }
      return Verdict.ERROR;
    } catch (CelEvaluationException e) {
      return Verdict.ERROR;
    }
  }

  private String condition(int depth) {
    return switch (random.nextInt(depth == 0 ? 7 : 12)) {
      case 0, 1 -> operand() + pick(List.of(" == ", " != ")) + operand();
      case 2 -> operand() + pick(List.of(" < ", " <= ", " > ", " >= ", " in ")) + operand();
      case 3 -> "%s in [%s, %s]".formatted(pick(FIELDS), pick(LITERALS), operand());
      case 4 -> "has(" + pick(FIELDS) + pick(List.of(".a)", ".c)"));
      case 5 ->
          pick(FIELDS)
              + pick(List.of(".startsWith(%s)", ".endsWith(%s)", ".contains('x')"))
                  .formatted(operand());
      case 6 -> pick(FIELDS);
      case 7, 8 -> "!(" + condition(depth - 1) + ")";
      default ->
          "(" + condition(depth - 1) + pick(List.of(" && ", " || ")) + condition(depth - 1) + ")";
    };
  }

  private String operand() {
    return switch (random.nextInt(5)) {
      case 0, 1 -> pick(LITERALS);
      case 2 ->
          pick(List.of("size(%s)", "%s.size()", "int(%s)", "double(%s)")).formatted(pick(FIELDS));
      default -> pick(FIELDS);
    };
  }

  private String pick(List<String> choices) {
    return choices.get(random.nextInt(choices.size()));
  }
}
