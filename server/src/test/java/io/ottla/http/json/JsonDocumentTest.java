package io.ottla.http.json;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class JsonDocumentTest {
  record Names(List<String> names) {}

  @Test
  void theExactSizeOfTheBufferIsReserved() {
    var document = new Names(Collections.nCopies(5_000, "a\u0001é"));
    var reserved = new AtomicLong();

    JsonBuffer buffer =
        JsonDocument.writeReserved(document, bytes -> reserved.addAndGet(bytes) > 0).orElseThrow();

    assertThat(buffer.array()).isEqualTo(JsonDocument.write(document).array());
    assertThat(buffer.raw('\n').heapBytes()).isEqualTo(reserved.get());
  }

  @Test
  void nothingIsWrittenWithoutMemory() {
    assertThat(JsonDocument.writeReserved(new Names(List.of("a")), _ -> false)).isEmpty();
  }
}
