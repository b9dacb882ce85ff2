package io.ottla.state.group.cursor;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.state.group.model.TopicPartition;
import io.ottla.testkit.Seeds;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.LongSupplier;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;

class CursorTest {
  private static final Cursor SAMPLE =
      new Cursor(
          "7",
          1_732_000_000_000L,
          new TreeMap<>(
              Map.of(
                  new TopicPartition(new UUID(1, 2), 0), new Cursor.CursorPosition(3, 1L << 40, 7),
                  new TopicPartition(new UUID(1, 2), 9), new Cursor.CursorPosition(4, 0, -1),
                  new TopicPartition(new UUID(-5, 2), 1), new Cursor.CursorPosition(5, 17, 0))));

  @Test
  void cursorRoundTripsAndIsUrlSafe() {
    String text = SAMPLE.encode();

    assertThat(text).matches("[A-Za-z0-9_-]+");
    assertThat(Cursor.decode(text)).contains(SAMPLE);
  }

  @Test
  void encodingOfTheInputIsPinned() {
    TopicPartition last = SAMPLE.positions().lastKey();
    Cursor byPartition = SAMPLE.withInput(new CursorInput(Map.of(last, 3L), Set.of(last)));

    assertThat(byPartition.encode()).startsWith("BgEKAB8AAwE3");
  }

  @Test
  void inputRoundTripsInPlainAndPackedCursors() {
    long seed = Seeds.current();
    Random random = new Random(seed);
    for (int i = 0; i < 200; i++) {
      Cursor cursor = cursorWith(1 + random.nextInt(150), () -> 1L << 50);
      int oneIn = random.nextInt(1, 20);
      Map<TopicPartition, Long> spans = new TreeMap<>();
      Set<TopicPartition> replayed = new HashSet<>();
      for (TopicPartition partition : cursor.positions().keySet()) {
        if (random.nextInt(oneIn) == 0) {
          spans.put(partition, 1 + random.nextLong(1L << random.nextInt(50)));
        }
        if (random.nextInt(oneIn) == 0) {
          replayed.add(partition);
        }
      }
      Cursor withInput = cursor.withInput(new CursorInput(spans, replayed));

      assertThat(Cursor.decode(withInput.encode())).as("seed %d", seed).contains(withInput);
    }
  }

  @Test
  void cursorWithFourThousandPartitionsAndEventsFromFiveHundredFitsInUrl() {
    Random random = new Random(1);
    Cursor cursor = cursorWith(4_000, () -> 1 + random.nextLong(1_000_000));
    List<TopicPartition> partitions = new ArrayList<>(cursor.positions().keySet());
    Collections.shuffle(partitions, random);
    Map<TopicPartition, Long> spans = new TreeMap<>();
    partitions.subList(0, 500).forEach(partition -> spans.put(partition, 1L));

    assertThat(cursor.withInput(new CursorInput(spans, Set.of())).encode()).hasSizeLessThan(16_000);
  }

  @Test
  void decodesPackedCursorWithoutLeaderEpochs() {

    TreeMap<TopicPartition, Cursor.CursorPosition> positions = new TreeMap<>();
    for (int i = 0; i < 64; i++) {
      positions.put(new TopicPartition(new UUID(7, 0), i), new Cursor.CursorPosition(3, 5, -1));
    }
    assertThat(
            Cursor.decode(
                "Ago0Mjk0OTY3Mjk3gND6mbQyAQAAAAAAAAAHAAAAAAAAAAAI__________8LAAAAAAAAAAAAOgAAAAAA"
                    + "AAAAANpU-go"))
        .contains(new Cursor("4294967297", 1_732_000_000_000L, positions));
  }

  @Test
  void encoderReflectsEachPositionUpdate() {
    CursorEncoder encoder = new CursorEncoder(SAMPLE);
    TreeMap<TopicPartition, Cursor.CursorPosition> positions = new TreeMap<>(SAMPLE.positions());

    assertThat(new String(encoder.encode(), US_ASCII)).isEqualTo(SAMPLE.encode());
    for (TopicPartition partition : SAMPLE.positions().keySet()) {
      encoder.moveTo(partition, 1L << 50);
      positions.put(partition, positions.get(partition).withOffset(1L << 50));
      assertThat(Cursor.decode(new String(encoder.encode(), US_ASCII)))
          .contains(SAMPLE.withPositions(positions));
    }
    encoder.moveTo(new TopicPartition(new UUID(9, 9), 0), 5);
    assertThat(Cursor.decode(new String(encoder.encode(), US_ASCII)))
        .contains(SAMPLE.withPositions(positions));
  }

  /**
   * An HTTP request line is limited to 16 KiB, so a cursor of this size omits the leader epochs.
   */
  @Test
  void cursorWithFourThousandPartitionsFitsInUrl() {
    long seed = Seeds.current();
    Random random = new Random(seed);
    for (long offsetRange : new long[] {1, 300, 20_000, 1_000_000}) {
      long minOffset = offsetRange == 1 ? 0 : random.nextLong(1L << 40);
      Cursor cursor = cursorWith(4_000, () -> minOffset + random.nextLong(offsetRange));
      String text = cursor.encode();

      assertThat(text).as("seed %d", seed).matches("[A-Za-z0-9_-]+").hasSizeLessThan(16_000);
      TreeMap<TopicPartition, Cursor.CursorPosition> expected = new TreeMap<>(cursor.positions());
      expected.replaceAll(
          (_, position) -> new Cursor.CursorPosition(position.epoch(), position.nextOffset(), -1));
      assertThat(Cursor.decode(text)).as("seed %d", seed).contains(cursor.withPositions(expected));
    }
  }

  @Test
  void offsetsOfAnyMagnitudeRoundTrip() {
    long seed = Seeds.current();
    Random random = new Random(seed);
    for (int i = 0; i < 300; i++) {
      Cursor cursor =
          cursorWith(1 + random.nextInt(200), () -> random.nextLong() >>> (1 + random.nextInt(63)));
      assertThat(Cursor.decode(cursor.encode())).as("seed %d", seed).contains(cursor);

      CursorEncoder encoder = new CursorEncoder(cursor);
      TopicPartition first = cursor.positions().firstKey();
      encoder.moveTo(first, Long.MAX_VALUE);
      Cursor moved = Cursor.decode(new String(encoder.encode(), US_ASCII)).orElseThrow();
      assertThat(moved.positions().get(first).nextOffset()).isEqualTo(Long.MAX_VALUE);
      assertThat(moved.positions()).hasSize(cursor.positions().size());
    }
  }

  /** Creates a cursor with the given total number of partitions, at most 1,000 per topic. */
  private static Cursor cursorWith(int partitions, LongSupplier offsets) {
    TreeMap<TopicPartition, Cursor.CursorPosition> positions = new TreeMap<>();
    for (int i = 0; i < partitions; i++) {
      TopicPartition partition = new TopicPartition(new UUID(7, -i / 1_000), i % 1_000);
      positions.put(
          partition, new Cursor.CursorPosition(3 + i / 2_000, offsets.getAsLong(), 2 + i % 3));
    }
    return new Cursor("4294967297", 1_732_000_000_000L, positions);
  }

  @Test
  void rejectsCorruptOrTruncatedCursor() {
    assertCorruptionIsDetected(SAMPLE);
    assertCorruptionIsDetected(cursorWith(70, () -> 5));
  }

  private static void assertCorruptionIsDetected(Cursor cursor) {
    byte[] bytes = Base64.getUrlDecoder().decode(cursor.encode());
    for (int bit = 0; bit < bytes.length * 8; bit++) {
      byte[] flipped = bytes.clone();
      flipped[bit / 8] ^= (byte) (1 << (bit % 8));
      assertThat(Cursor.decode(base64Url(flipped))).as("bit %d", bit).isEmpty();
    }
    for (int length = 0; length < bytes.length; length++) {
      assertThat(Cursor.decode(base64Url(Arrays.copyOf(bytes, length)))).isEmpty();
    }
  }

  @Test
  void decodingArbitraryTextReturnsEmpty() {
    long seed = Seeds.current();
    Random random = new Random(seed);
    for (int i = 0; i < 20_000; i++) {
      byte[] bytes = new byte[random.nextInt(60)];
      random.nextBytes(bytes);
      assertThat(Cursor.decode(base64Url(bytes))).as("seed %d", seed).isEmpty();
    }
    assertThat(Cursor.decode("")).isEmpty();
    assertThat(Cursor.decode("ä ö=")).isEmpty();
    assertThat(Cursor.decode("A".repeat(1_000_000))).isEmpty();
  }

  @Test
  void rejectsMalformedCursorWithValidChecksum() {
    byte[][] malformedPayloads = {
      {1, 0x7f, 0, 0}, // member id longer than the payload
      {1, 1, '7', 0, 5}, // missing topics
      {1, 1, '7', 0, 0, 9}, // trailing byte
      {1, 1, '7', -1, -1, -1, -1, -1, -1, -1, -1, -1, -1, 1, 0}, // overlong varint
      {3, 1, '7', 0, 5}, // with leader epochs, missing topics
      {5, 1, '7', 0, 0}, // unknown version
      {6, -1, -1, -1, -1, 7}, // more input entries than the payload can hold
      {6, 1, 0, 0, 0, 0, 3, 1, '7', 0, 0}, // input for a missing partition
      {2, 1, '7', 0, 0, 9}, // packed, trailing byte
      {2, 1, '7', 0, 5}, // packed, missing topics
      {4, 1, '7', 0, 0, 9}, // packed with leader epochs, trailing byte
    };
    for (byte[] payload : malformedPayloads) {
      CRC32C crc = new CRC32C();
      crc.update(payload);
      byte[] checksummed =
          ByteBuffer.allocate(payload.length + 4).put(payload).putInt((int) crc.getValue()).array();
      assertThat(Cursor.decode(base64Url(checksummed))).isEmpty();
    }
  }

  private static String base64Url(byte[] bytes) {
    return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
  }
}
