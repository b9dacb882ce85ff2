package io.ottla.service.fetch.reader;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.state.metadata.Topic;
import io.ottla.state.metadata.TopicConfig;
import io.ottla.storage.record.Header;
import io.ottla.storage.record.StoredRecord;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;

class EventUidsTest {
  private final EventUids uids =
      new EventUids(new Topic(new UUID(-1, 0), "t", List.of(1), TopicConfig.defaults(1), 0), 0);

  @Test
  void differentEventsAtAReusedOffsetHaveDifferentUids() {
    ByteBuffer bytes = ByteBuffer.wrap(new byte[] {1});

    assertThat(
            Stream.of(
                    new StoredRecord(5, 1, null, null, List.of()),
                    new StoredRecord(5, 2, null, null, List.of()),
                    new StoredRecord(5, 1, bytes, null, List.of()),
                    new StoredRecord(5, 1, null, bytes, List.of()),
                    new StoredRecord(5, 1, null, ByteBuffer.allocate(0), List.of()),
                    new StoredRecord(5, 1, null, null, List.of(new Header("a", null))),
                    new StoredRecord(5, 1, null, null, List.of(new Header("b", null))),
                    new StoredRecord(5, 1, null, null, List.of(new Header("a", new byte[1]))))
                .map(uids::of))
        .doesNotHaveDuplicates();
  }

  @Test
  void checksumCoversFieldsOfAnyLength() {
    Random random = new Random(1);
    for (int length = 0; length < 1100; length++) {
      byte[] key = new byte[length];
      random.nextBytes(key);
      CRC32C expected = new CRC32C();
      expected.update(
          ByteBuffer.allocate(length + 16).putLong(7).putInt(length).put(key).putInt(-1).flip());

      String uid =
          uids.of(new StoredRecord(5, 7, ByteBuffer.wrap(key).asReadOnlyBuffer(), null, List.of()));

      assertThat(uid).isEqualTo("ffffffffffffffff-0-5-%08x", expected.getValue());
    }
  }
}
