package io.ottla.service.fetch.reader;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.storage.record.Compression;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.record.RecordBatchBuilder;
import io.ottla.storage.record.RecordBatches;
import java.io.IOException;
import java.lang.ref.WeakReference;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

class DecodedBatchTest {
  private static final int BATCHES = 100;

  /**
   * Otherwise a retained batch would pin megabytes of heap while being accounted as a few bytes.
   */
  @Test
  void retainedBatchDoesNotPinReadBuffer() throws Exception {
    List<DecodedBatch> retained = new ArrayList<>();
    WeakReference<byte[]> readBuffer = readAndRetainOneBatch(retained);

    Awaitility.await()
        .until(() -> {
          System.gc();
          return readBuffer.refersTo(null);
        });

    assertThat(retained.getFirst().records().getFirst().value()).isEqualTo(value(7));
  }

  /**
   * Adds one batch of a large read to {@code retained}, and returns a weak reference to the array
   * that backs the read.
   */
  private static WeakReference<byte[]> readAndRetainOneBatch(List<DecodedBatch> retained)
      throws IOException {
    List<ByteBuffer> batches = new ArrayList<>();
    int totalBytes = 0;
    for (int i = 0; i < BATCHES; i++) {
      RecordBatchBuilder builder = new RecordBatchBuilder(Compression.NONE);
      builder.append(1, null, value(i), List.of());
      ByteBuffer batch = builder.build();
      batches.add(batch);
      totalBytes += batch.remaining();
    }
    ByteBuffer readBuffer = ByteBuffer.allocate(totalBytes);
    batches.forEach(readBuffer::put);
    int i = 0;
    for (RecordBatch batch : RecordBatches.iterate(readBuffer.flip())) {
      if (i++ == 7) {
        retained.add(DecodedBatch.of(batch, 0, readBuffer.limit()));
      }
    }
    return new WeakReference<>(readBuffer.array());
  }

  private static ByteBuffer value(int i) {
    return ByteBuffer.wrap(("event " + i).getBytes(UTF_8));
  }
}
