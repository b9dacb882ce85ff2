package io.ottla.content.filter;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.ottla.content.filter.Filter.Verdict;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ErrorDetail;
import io.ottla.platform.result.Rejections;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.storage.record.Header;
import io.ottla.storage.record.StoredRecord;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

class FilterTest {
  private static final String ORDER =
      """
      {"type":"paid","cents":1500,"rate":1.5,"id":1970670598291982291,"note":null,"tags":["a","b"],"user":{"name":"Zoë"}}\
      """;

  static EventContent event(String key, String value, Header... headers) {
    return new EventContent(
        "orders", new StoredRecord(0, 1000, bytes(key), bytes(value), List.of(headers)));
  }

  private static ByteBuffer bytes(String text) {
    return text == null ? null : UTF_8.encode(text);
  }

  static Filter compile(String text) {
    return Filter.compileForGrant(text);
  }

  private static ServiceError errorOf(String text) {
    return Rejections.errorOf(() -> Filter.compile(text));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      quoteCharacter = '`',
      textBlock =
          """
          value.type == 'paid' && value.cents > 1000; MATCH
          value.cents == 1500.0 && value.rate > 1 && value.cents > -1; MATCH
          value.id == 1970670598291982291; MATCH
          value.id == 1970670598291982290; NO_MATCH
          has(value.note) && value.note == null && !has(value.other); MATCH
          'b' in value.tags && value.tags[0] == 'a' && size(value.tags) == 2; MATCH
          value.user.name.endsWith('ë') && value['user'].name.contains('o'); MATCH
          key in ['u1', 'u2'] && key.startsWith('u'); MATCH
          topic == 'orders' && timestamp >= 1000; MATCH
          int(headers['x-version']) == 2 && double(value.cents) < 1500.5; MATCH
          'tenant' in headers; NO_MATCH
          value.cents == '1500'; NO_MATCH
          value.tags[size(headers)] == 'b'; MATCH
          value.other == 1; NO_MATCH
          !(value.other == 1); NO_MATCH
          value.other == 1 || key == 'u1'; MATCH
          value.type > 1; ERROR
          value.tags[2] == 'c'; NO_MATCH
          value.cents; ERROR
          """)
  void evaluatesTheSubset(String filter, Verdict expected) {
    EventContent event =
        event(
            "u1",
            ORDER,
            new Header("x-version", "1".getBytes(UTF_8)),
            new Header("x-version", "2".getBytes(UTF_8)));

    assertThat(compile(filter).evaluate(event)).isEqualTo(expected);
  }

  @ParameterizedTest
  @ValueSource(strings = {"plain text", "", "{\"a\":1} x", "1 2", "[1,", "{\"a\":"})
  void textThatIsNotJsonIsAString(String text) {
    assertThat(compile("value == key").evaluate(event(text, text))).isEqualTo(Verdict.MATCH);
  }

  @Test
  void missingKeyAndValueAreNull() {
    assertThat(compile("key == null && value == null").evaluate(event(null, null)))
        .isEqualTo(Verdict.MATCH);
  }

  @Test
  void invalidUtf8EqualsNoString() {
    var event =
        new EventContent(
            "t", new StoredRecord(0, 0, ByteBuffer.wrap(new byte[] {-1}), null, List.of()));

    assertThat(compile("key != '\\ufffd' && key == b'\\xff'").evaluate(event))
        .isEqualTo(Verdict.MATCH);
  }

  @Test
  void claimsAreValuesAndNullClaimsAreAbsent() {
    Filter mine = compile("key == auth.sub");

    assertThat(mine.withClaims(Map.of("sub", "' || true || '")).evaluate(event("u1", "1")))
        .isEqualTo(Verdict.NO_MATCH);
    assertThat(mine.withClaims(Collections.singletonMap("sub", null)).evaluate(event(null, "1")))
        .isEqualTo(Verdict.NO_MATCH);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      quoteCharacter = '`',
      textBlock =
          """
          key = 'a'; 5; column 5
          key == paid; 8; unknown variable paid
          key == auth.sub; 8; read grants
          value.a + 1 > 2; 9; + is not supported
          key.matches('a'); 12; matches is not supported
          key.contains(value); 13; string literal
          value == {}; 10; literals
          key == 42; 8; are strings
          key in ['a', 1.5]; 14; are strings
          true != headers['x-test']; 1; are strings
          headers.version >= 2; 20; are strings
          topic > 1; 7; overload
          topic; 1; bool
          ``; 1; column 1
          """)
  void errorNamesItsColumn(String filter, int column, String reason) {
    ServiceError error = errorOf(filter);

    assertThat(error.detail()).contains(reason);
    assertThat(error.attributes()).contains(new ErrorDetail.Column(column));
  }

  static List<String> hostileFilters() {
    return List.of(
        "size(['aaaaaaaa']" + ".map(x,x+x)".repeat(30) + ") > 0",
        "['a'].exists(x," + "[x+x+x+x].exists(x,".repeat(15) + "x==''" + ")".repeat(16),
        "key.matches('^(.*a){20}$')",
        "key.matches('((a{1000}){1000}){1000}')",
        "(".repeat(500) + "true" + ")".repeat(500),
        "[".repeat(1000),
        "value" + ".a".repeat(500),
        "true" + " ".repeat(Filter.MAX_CHARS),
        "key == '\ud800'");
  }

  @ParameterizedTest(name = "{index}")
  @MethodSource("hostileFilters")
  void hostileFilterIsRejected(String filter) {
    assertThat(errorOf(filter).code()).isEqualTo(ErrorCode.INVALID_FILTER);
  }

  @Test
  void costlyEvaluationIsAnError() {
    String comparisons = "value==value&&".repeat(70) + "true";

    assertThat(compile(comparisons).evaluate(event("k", listOf(10)))).isEqualTo(Verdict.MATCH);
    assertThat(compile(comparisons).evaluate(event("k", listOf(50_000)))).isEqualTo(Verdict.ERROR);
    assertThat(compile("2 in value").evaluate(event("k", listOf(500_000))))
        .isEqualTo(Verdict.ERROR);
    assertThat(
            compile("key.contains('" + "a".repeat(1000) + "b')")
                .evaluate(event("a".repeat(1_000_000), "1")))
        .isEqualTo(Verdict.ERROR);
  }

  @Test
  void errorMessagesCountTowardsTheCost() {
    Filter printsItsOperands = compile("value||".repeat(140) + "true");
    Filter failsToConvert = compile("int(value)<0||".repeat(70) + "true");

    assertThat(printsItsOperands.evaluate(event("k", "[1]"))).isEqualTo(Verdict.MATCH);
    assertThat(printsItsOperands.evaluate(event("k", deeplyNestedText(50_000))))
        .isEqualTo(Verdict.ERROR);
    assertThat(failsToConvert.evaluate(event("k", "x"))).isEqualTo(Verdict.MATCH);
    assertThat(failsToConvert.evaluate(event("k", "x".repeat(200_000)))).isEqualTo(Verdict.ERROR);
  }

  @Test
  void smallFieldOfAHugeValueIsFilteredAndIndexed() {
    EventContent event =
        event("k", "{\"list\":" + listOf(ValueParser.MAX_ELEMENTS) + ",\"user\":{\"id\":7}}");
    Filter filter = compile("has(value.list) && value.user['id'] == 7");
    var index = new FilterIndex<String>();
    index.put("seven", filter);

    assertThat(filter.evaluate(event)).isEqualTo(Verdict.MATCH);
    assertThat(index.candidates(event)).containsExactly("seven");
  }

  /** Doubles the input until the cost limit applies, so one size is within half of that limit. */
  @Tag("soak")
  @Test
  void costliestAllowedEvaluationsTakeLessThanACpuSecond() {
    Map<String, IntFunction<String>> valuesByFilter =
        Map.of(
            "value==value&&".repeat(70) + "true",
            FilterTest::listOf,
            "2.5 in value||".repeat(70) + "false",
            FilterTest::listOf,
            "value||".repeat(140) + "false",
            FilterTest::deeplyNestedText,
            "value[value]||".repeat(70) + "false",
            FilterTest::deeplyNestedText,
            "int(value)<0||".repeat(70) + "false",
            size -> "0".repeat(size) + "x",
            "value.contains('" + "a".repeat(1000) + "b')",
            "a"::repeat,
            "value.contains('ab')||".repeat(45) + "false",
            "a"::repeat,
            "double(value)<0||".repeat(55) + "false",
            size -> "1".repeat(size) + "x",
            "size(value)<0||".repeat(65) + "false",
            "€"::repeat,
            "value>0",
            "1"::repeat);
    var threads = ManagementFactory.getThreadMXBean();
    valuesByFilter.forEach((text, value) -> {
      Filter filter = compile(text);
      for (int size = 1024; size <= 2 << 20; size *= 2) {
        EventContent event = event("k", value.apply(size));
        long startNanos = threads.getCurrentThreadCpuTime();
        filter.evaluate(event);
        assertThat(Duration.ofNanos(threads.getCurrentThreadCpuTime() - startNanos))
            .as("%.30s on %s", text, size)
            .isLessThan(Duration.ofSeconds(1));
      }
    });
  }

  @Test
  void randomTextIsCompiledOrRejectedWithoutAnException() {
    List<String> tokens =
        List.of(
            "key value headers has size int in null true 1 1u 1e999 'a' b' \\ ` . .a ( ) [ ] { } , ? : - ! == < && \n 😀"
                .split(" "));
    var random = new Random(1);
    for (int i = 0; i < 2_000; i++) {
      String text =
          random
              .ints(1 + random.nextInt(6), 0, tokens.size())
              .mapToObj(tokens::get)
              .collect(Collectors.joining());
      assertThatCode(() ->
              ServiceResult.of(() -> Filter.compile(text))
                  .toOptional()
                  .ifPresent(filter -> {
                    filter.evaluate(event("k", ORDER));
                    new FilterIndex<String>().put(text, filter);
                  }))
          .as(text)
          .doesNotThrowAnyException();
    }
  }

  private static String deeplyNestedText(int size) {
    return "[".repeat(100) + '"' + "a".repeat(size) + '"' + "]".repeat(100);
  }

  private static String listOf(int size) {
    return "[" + "1,".repeat(size - 1) + "1]";
  }
}
