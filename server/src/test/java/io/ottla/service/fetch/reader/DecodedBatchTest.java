package io.ottla.service.fetch.reader;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.storage.record.Compression;
import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.record.RecordBatchBuilder;
import io.ottla.storage.record.RecordBatches;
import java.lang.ref.WeakReference;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

class DecodedBatchTest {
  private static final int BATCHES = 100;

  /** One kept batch of each read would otherwise keep megabytes, and count as a few bytes. */
  @Test
  void whoKeepsABatchDoesNotKeepAllThatWasReadWithIt() throws Exception {
    List<DecodedBatch> kept = new ArrayList<>();
    WeakReference<byte[]> read = readAndKeepOne(kept);

    Awaitility.await()
        .atMost(Duration.ofSeconds(30))
        .until(
            () -> {
              System.gc();
              return read.refersTo(null);
            });

    assertThat(kept.getFirst().records().getFirst().value()).isEqualTo(value(7));
  }

  private static WeakReference<byte[]> readAndKeepOne(List<DecodedBatch> kept)
      throws CorruptBatchException {
    List<ByteBuffer> batches = new ArrayList<>();
    int bytes = 0;
    for (int i = 0; i < BATCHES; i++) {
      RecordBatchBuilder builder = new RecordBatchBuilder(Compression.NONE);
      builder.append(1, null, value(i), List.of());
      ByteBuffer batch = builder.build();
      batches.add(batch);
      bytes += batch.remaining();
    }
    ByteBuffer read = ByteBuffer.allocate(bytes);
    batches.forEach(read::put);
    int i = 0;
    for (RecordBatch batch : RecordBatches.iterate(read.flip())) {
      if (i++ == 7) {
        kept.add(DecodedBatch.of(batch, read.limit()));
      }
    }
    return new WeakReference<>(read.array());
  }

  private static ByteBuffer value(int i) {
    return ByteBuffer.wrap(("event " + i).getBytes(UTF_8));
  }
}
