package io.ottla.storage.log;

import io.ottla.storage.record.Compression;
import io.ottla.storage.record.Header;
import io.ottla.storage.record.RecordBatchBuilder;
import io.ottla.storage.record.StoredRecord;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/** Generates records with varied keys, values and headers. Deterministic for a given seed. */
public final class RandomRecords {
  private static final String[] HEADER_NAMES = {
    "", "a", "content-type", "ключ", "naïve \uD83D\uDE00"
  };

  private final Random random;

  public RandomRecords(Random random) {
    this.random = random;
  }

  /**
   * Generates records with consecutive offsets from 0. Keys and values may be null, empty,
   * compressible or incompressible.
   */
  public List<StoredRecord> generate(int count) {
    List<StoredRecord> records = new ArrayList<>();
    long timestampMs = 1_700_000_000_000L;
    for (int i = 0; i < count; i++) {
      timestampMs += random.nextInt(2000) - 500;
      records.add(
          new StoredRecord(i, timestampMs, randomBytes(40), randomBytes(600), randomHeaders()));
    }
    return records;
  }

  public static ByteBuffer buildBatch(Compression compression, List<StoredRecord> records) {
    RecordBatchBuilder builder = new RecordBatchBuilder(compression);
    for (StoredRecord record : records) {
      builder.append(record.timestampMs(), record.key(), record.value(), record.headers());
    }
    return builder.build();
  }

  ByteBuffer randomBytes(int maxBytes) {
    return switch (random.nextInt(8)) {
      case 0 -> null;
      case 1 -> ByteBuffer.allocate(0);
      default -> fillAndWrap(new byte[random.nextInt(maxBytes)]);
    };
  }

  private ByteBuffer fillAndWrap(byte[] bytes) {
    if (random.nextBoolean()) {
      random.nextBytes(bytes);
    } else {
      for (int i = 0; i < bytes.length; i++) {
        bytes[i] = (byte) "{\"post\":99,\"user\":\"u42\"}".charAt(i % 24);
      }
    }
    int padding = random.nextInt(3);
    ByteBuffer padded = ByteBuffer.allocate(padding + bytes.length);
    padded.position(padding);
    padded.put(bytes).position(padding);
    return random.nextBoolean() ? padded : padded.asReadOnlyBuffer();
  }

  private List<Header> randomHeaders() {
    List<Header> headers = new ArrayList<>();
    for (int i = random.nextInt(12) - 8; i > 0; i--) {
      byte[] value = random.nextInt(4) == 0 ? null : new byte[random.nextInt(20)];
      if (value != null) {
        random.nextBytes(value);
      }
      headers.add(new Header(HEADER_NAMES[random.nextInt(HEADER_NAMES.length)], value));
    }
    return headers;
  }
}
