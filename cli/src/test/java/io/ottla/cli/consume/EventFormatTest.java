package io.ottla.cli.consume;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cli.terminal.Console;
import io.ottla.client.consumer.ConsumerRecord;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class EventFormatTest {
  @Test
  void keyIsPrintedAsProduceReadsIt() {
    assertThat(print("\"ada\"", 7)).isEqualTo("3 ada");
    assertThat(print("{\"id\":7}", 7)).isEqualTo("8 {\"id\":7}");
    assertThat(print("\"ada\"", null)).isEqualTo("5 \"ada\"");
  }

  private static String print(String key, @Nullable Integer keySchemaId) {
    var out = new ByteArrayOutputStream();
    var console = new Console(InputStream.nullInputStream(), out, out, Map.of(), "");
    var record =
        ConsumerRecord.builder("t", 0, 0)
            .key(key.getBytes(UTF_8))
            .uid("uid")
            .keySchemaId(keySchemaId)
            .build();

    EventFormat.parse("%K %k", new byte[0]).print(console, record);

    console.flush();
    return out.toString(UTF_8);
  }
}
