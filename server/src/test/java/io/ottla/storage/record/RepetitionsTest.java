package io.ottla.storage.record;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.testkit.Seeds;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Random;
import java.util.function.IntFunction;
import org.junit.jupiter.api.Test;

class RepetitionsTest {
  private static final int VALUE_BYTES = 200;

  private final Random random = new Random(Seeds.current());
  private final RecordBatchBuilder builder = new RecordBatchBuilder(Compression.GZIP);

  @Test
  void randomLettersAreStoredUncompressed() {
    int sizeBytes = append(100, _ -> letters());

    assertThat(builder.build().remaining()).isGreaterThan(sizeBytes);
  }

  @Test
  void jsonIsCompressedEvenAfterRandomValues() {
    int sizeBytes =
        append(
            400,
            i -> i < 100 ? letters() : "{\"order_id\":%d,\"status\":\"shipped\"}".formatted(i));

    assertThat(builder.build().remaining()).isLessThan(sizeBytes);
  }

  @Test
  void batchThatMustBeSmallIsCompressed() {
    int sizeBytes = append(100, _ -> letters());

    assertThat(builder.build(true).remaining()).isLessThan(sizeBytes);
  }

  @Test
  void rewrittenBatchIsCompressed() {
    int sizeBytes = append(100, _ -> letters());

    assertThat(builder.buildSparse(100).remaining()).isLessThan(sizeBytes);
  }

  private int append(int count, IntFunction<String> values) {
    for (int i = 0; i < count; i++) {
      builder.append(0, null, ByteBuffer.wrap(values.apply(i).getBytes(UTF_8)), List.of());
    }
    return builder.uncompressedSizeBytes();
  }

  private String letters() {
    return new String(random.ints(VALUE_BYTES, 'a', 'z' + 1).toArray(), 0, VALUE_BYTES);
  }
}
