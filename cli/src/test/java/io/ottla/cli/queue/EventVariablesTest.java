package io.ottla.cli.queue;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.client.Header;
import io.ottla.client.consumer.ConsumerRecord;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class EventVariablesTest {
  private final Map<String, String> environment = new HashMap<>();

  private boolean add(byte[] key, Header... headers) {
    var event =
        ConsumerRecord.builder("t", 0, 0).key(key).headers(List.of(headers)).uid("uid").build();
    return EventVariables.addTo(environment, event, 1);
  }

  @Test
  void absentFieldsAreNotInherited() {
    environment.putAll(Map.of("OTTLA_KEY", "k", "OTTLA_ID", "i", "TRACESTATE", "a=b"));

    assertThat(add(null)).isTrue();

    assertThat(environment).doesNotContainKeys("OTTLA_KEY", "OTTLA_ID", "TRACESTATE");
  }

  @Test
  void keyThatAVariableCannotHoldIsOmitted() {
    for (byte[] key :
        List.of(new byte[] {0}, new byte[] {-1}, "k".repeat(200_000).getBytes(UTF_8))) {
      assertThat(add(key)).isFalse();
      assertThat(environment).doesNotContainKey("OTTLA_KEY");
    }
  }

  @Test
  void decodedKeyIsItsTextIfItIsAStringAndOtherwiseItsJson() {
    Map.of("\"a\\\"b\"", "a\"b", "{\"id\":7}", "{\"id\":7}")
        .forEach((json, expected) -> {
          byte[] key = json.getBytes(UTF_8);
          var event = ConsumerRecord.builder("t", 0, 0).key(key).uid("uid").keySchemaId(7).build();

          EventVariables.addTo(environment, event, 1);

          assertThat(environment).containsEntry("OTTLA_KEY", expected);
          assertThat(event.keyText()).isEqualTo(expected);
        });
  }

  @Test
  void largeHeaderDoesNotHideTheId() {
    assertThat(add(null, Header.of("ottla-id", "i"), Header.of("h", "v".repeat(200_000))))
        .isFalse();

    assertThat(environment).containsEntry("OTTLA_ID", "i").doesNotContainKey("OTTLA_HEADERS");
  }

  @Test
  void headersAreEscapedAndTheLastOfANameCounts() {
    assertThat(add(null, Header.of("a", "1"), Header.of("a", "\"\0"), new Header("b", null)))
        .isTrue();

    assertThat(environment).containsEntry("OTTLA_HEADERS", "{\"a\":\"\\\"\\u0000\",\"b\":null}");
  }
}
