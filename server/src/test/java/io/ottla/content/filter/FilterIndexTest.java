package io.ottla.content.filter;

import static io.ottla.content.filter.FilterTest.compile;
import static io.ottla.content.filter.FilterTest.event;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import io.ottla.content.filter.Filter.Verdict;
import io.ottla.storage.record.Header;
import io.ottla.testkit.TestScale;
import java.lang.management.ManagementFactory;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class FilterIndexTest {
  private static final List<String> FIELDS =
      List.of("key", "headers.h", "value.a", "value['b'].c", "auth.sub");
  private static final List<String> LITERALS =
      List.of("\"x\"", "\"y\"", "1", "1.0", "0", "-0.0", "true", "null", "[1]");
  private static final Map<String, Object> CLAIMS = Map.of("sub", "x", "teams", List.of("y", 1L));

  private final FilterIndex<Integer> index = new FilterIndex<>();
  private final Random random = new Random(86);

  @Test
  void candidatesIncludeEveryMatch() {
    Map<Integer, Filter> filters = new HashMap<>();
    for (int step = 0; step < TestScale.of(200, 400); step++) {
      int added = random.nextInt(40);
      filters.put(added, compile(expression(3)).withClaims(CLAIMS));
      index.put(added, filters.get(added));
      int removed = random.nextInt(80);
      filters.remove(removed);
      index.remove(removed);
      EventContent event =
          event(
              pick(List.of("x", "y")),
              "{\"a\":%s,\"b\":{\"c\":%s}}".formatted(pick(LITERALS), pick(LITERALS)),
              new Header(pick(List.of("h", "i")), "x".getBytes(UTF_8)));

      Set<Integer> candidates = index.candidates(event);

      assertThat(candidates).isSubsetOf(filters.keySet());
      assertThat(filters.entrySet())
          .filteredOn(entry -> !candidates.contains(entry.getKey()))
          .noneMatch(entry -> entry.getValue().evaluate(event) == Verdict.MATCH);
    }
    filters.keySet().forEach(index::remove);
    assertThat(index.isEmpty()).isTrue();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "key == auth.sub",
        "value.type == 'paid' && auth.sub == value.to",
        "value.type in ['paid', 'sent'] && key in [auth.sub]",
        "value.to == auth.sub || headers['from'] == auth.sub"
      })
  void candidatesDoNotGrowWithTheNumberOfCustomers(String text) {
    Filter filter = compile(text);
    for (int customer = 0; customer < 1_000; customer++) {
      index.put(customer, filter.withClaims(Map.of("sub", "c" + customer)));
    }

    assertThat(index.candidates(event("c77", "{\"type\":\"paid\",\"to\":\"c77\"}")))
        .contains(77)
        .hasSizeLessThanOrEqualTo(2);
  }

  @Test
  void readerOfAKeyIsWokenByItsAvroStringWithAnUnknownSchema() {
    index.put(1, ReadFilter.NONE.withKey(Optional.of(UTF_8.encode("u42"))));

    assertThat(index.candidates(event("\0\0\0\0\7\6u42", "1"))).containsExactly(1);
  }

  @Test
  void hugeValueIsNotParsedOncePerIndexedField() {
    String value = "{\"list\":[" + "1,".repeat(ValueParser.MAX_ELEMENTS) + "1],\"f7\":1}";
    int fields = 200;
    for (int field = 0; field < fields; field++) {
      index.put(field, compile("value.f" + field + " == 1"));
    }
    EventContent event = event("k", value);
    var threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    long bytesBefore = threads.getCurrentThreadAllocatedBytes();

    Set<Integer> candidates = index.candidates(event);

    assertThat(threads.getCurrentThreadAllocatedBytes() - bytesBefore)
        .isLessThan((long) fields * value.length());
    assertThat(candidates).containsExactly(7);
  }

  @Test
  void oversizedFieldOfOneFilterDoesNotHideTheMatchOfAnother() {
    index.put(1, compile("value.a == 1"));
    index.put(2, compile("value.b == 1"));

    assertThat(
            index.candidates(
                event("k", "{" + "\"a\":0,".repeat(ValueParser.MAX_ELEMENTS) + "\"b\":1}")))
        .contains(2);
  }

  private String expression(int depth) {
    String field = pick(FIELDS);
    boolean isString = field.equals("key") || field.equals("headers.h");
    String literal = pick(isString ? List.of("'x'", "'y'", "null") : LITERALS);
    return switch (random.nextInt(depth == 0 ? 5 : 10)) {
      case 0, 1 -> field + " == " + literal;
      case 2 -> field + " == " + pick(FIELDS);
      case 3 -> "%s in [%s, %s]".formatted(field, literal, pick(FIELDS));
      case 4 -> field + " in auth.teams";
      case 5 -> "!(" + expression(depth - 1) + ")";
      default ->
          "(" + expression(depth - 1) + pick(List.of(" && ", " || ")) + expression(depth - 1) + ")";
    };
  }

  private String pick(List<String> choices) {
    return choices.get(random.nextInt(choices.size()));
  }
}
