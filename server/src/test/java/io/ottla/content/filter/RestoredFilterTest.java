package io.ottla.content.filter;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.platform.result.ServiceResult;
import io.ottla.storage.record.StoredRecord;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class RestoredFilterTest {
  private static final List<String> OPERANDS =
      List.of(
          "1",
          "1.0",
          "'1'",
          "null",
          "[1, 'a']",
          "key",
          "timestamp",
          "value.b",
          "size(value.a)",
          "int(value.a)",
          "double(value['a'])");
  private static final List<String> CONDITIONS =
      List.of(
          "value.a == %s",
          "%s < value.a",
          "%s >= 1.0",
          "%s in value.a",
          "!(value.a in %s) || has(value.a.c)",
          "value.a.startsWith(%s)",
          "value.a[%s] != 2 && topic.contains('t')");
  private static final List<String> VALUES =
      List.of("1", "2.5", "\"1\"", "null", "true", "[1,\"1\"]", "{\"c\":1,\"1\":2}");

  @Test
  void restoredFilterHasTheVerdictsOfTheCompiledOne() {
    List<Filter> checked = new ArrayList<>();
    for (String condition : CONDITIONS) {
      for (String operand : OPERANDS) {
        ServiceResult.of(() -> FilterCompiler.compile(condition.formatted(operand), false))
            .toOptional()
            .ifPresent(checked::add);
      }
    }

    assertThat(checked)
        .hasSizeGreaterThan(40)
        .allSatisfy(filter ->
            assertThat(verdicts(Filter.restore(filter.text()))).isEqualTo(verdicts(filter)));
  }

  @Test
  void indexHasTheVerdictsOfAFieldSelection() {
    assertThat(
            List.of(
                "double(%s) >= 1.0",
                "int(%s) == 1", "size(%s) > 0", "%s < 2", "2.0 < %s", "'1' in %s"))
        .allSatisfy(condition ->
            assertThat(verdicts(Filter.restore(condition.formatted("value['a']"))))
                .isEqualTo(verdicts(Filter.restore(condition.formatted("value.a")))));
  }

  private static List<Filter.Verdict> verdicts(Filter filter) {
    return VALUES.stream()
        .map(value -> UTF_8.encode("{\"a\":" + value + "}"))
        .map(value -> new StoredRecord(0, 1, UTF_8.encode("1"), value, List.of()))
        .map(record -> filter.evaluate(new EventContent("t", record)))
        .toList();
  }
}
