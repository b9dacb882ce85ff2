package io.ottla.state.group.cursor;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.state.group.model.TopicPartition;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Base64;
import java.util.Map;
import java.util.Random;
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
                  new TopicPartition(new UUID(1, 2), 0), new Cursor.Place(3, 1L << 40, 7),
                  new TopicPartition(new UUID(1, 2), 9), new Cursor.Place(4, 0, -1),
                  new TopicPartition(new UUID(-5, 2), 1), new Cursor.Place(5, 17, 0))));

  @Test
  void aCursorComesBackAsItWasAndFitsAUrl() {
    String text = SAMPLE.encode();

    assertThat(text).matches("[A-Za-z0-9_-]+");
    assertThat(Cursor.decode(text)).contains(SAMPLE);
  }

  @Test
  void aPackedCursorWithoutLeaderEpochsIsRead() {

    TreeMap<TopicPartition, Cursor.Place> many = new TreeMap<>();
    for (int i = 0; i < 64; i++) {
      many.put(new TopicPartition(new UUID(7, 0), i), new Cursor.Place(3, 5, -1));
    }
    assertThat(
            Cursor.decode(
                "Ago0Mjk0OTY3Mjk3gND6mbQyAQAAAAAAAAAHAAAAAAAAAAAI__________8LAAAAAAAAAAAAOgAAAAAA"
                    + "AAAAANpU-go"))
        .contains(new Cursor("4294967297", 1_732_000_000_000L, many));
  }

  @Test
  void aTrailNamesTheCursorAfterEachStep() {
    CursorTrail trail = new CursorTrail(SAMPLE);
    TreeMap<TopicPartition, Cursor.Place> places = new TreeMap<>(SAMPLE.places());

    assertThat(new String(trail.text(), US_ASCII)).isEqualTo(SAMPLE.encode());
    for (TopicPartition partition : SAMPLE.places().keySet()) {
      trail.moveTo(partition, 1L << 50);
      places.put(partition, places.get(partition).at(1L << 50));
      assertThat(Cursor.decode(new String(trail.text(), US_ASCII))).contains(SAMPLE.at(places));
    }
    trail.moveTo(new TopicPartition(new UUID(9, 9), 0), 5);
    assertThat(Cursor.decode(new String(trail.text(), US_ASCII))).contains(SAMPLE.at(places));
  }

  /** A request's first line may have 16 KiB. There is no room for leader epochs. */
  @Test
  void aCursorOfFourThousandPartitionsFitsAUrl() {
    long seed = Long.getLong("ottla.seed", System.nanoTime());
    Random random = new Random(seed);
    for (long most : new long[] {1, 300, 20_000, 1_000_000}) {
      long smallest = most == 1 ? 0 : random.nextLong(1L << 40);
      Cursor cursor = of(4_000, () -> smallest + random.nextLong(most));
      String text = cursor.encode();

      assertThat(text).as("seed %d", seed).matches("[A-Za-z0-9_-]+").hasSizeLessThan(16_000);
      TreeMap<TopicPartition, Cursor.Place> read = new TreeMap<>(cursor.places());
      read.replaceAll((_, place) -> new Cursor.Place(place.epoch(), place.nextOffset(), -1));
      assertThat(Cursor.decode(text)).as("seed %d", seed).contains(cursor.at(read));
    }
  }

  @Test
  void offsetsOfEverySizeComeBack() {
    long seed = Long.getLong("ottla.seed", System.nanoTime());
    Random random = new Random(seed);
    for (int i = 0; i < 300; i++) {
      Cursor cursor =
          of(1 + random.nextInt(200), () -> random.nextLong() >>> (1 + random.nextInt(63)));
      assertThat(Cursor.decode(cursor.encode())).as("seed %d", seed).contains(cursor);

      CursorTrail trail = new CursorTrail(cursor);
      TopicPartition first = cursor.places().firstKey();
      trail.moveTo(first, Long.MAX_VALUE);
      Cursor moved = Cursor.decode(new String(trail.text(), US_ASCII)).orElseThrow();
      assertThat(moved.places().get(first).nextOffset()).isEqualTo(Long.MAX_VALUE);
      assertThat(moved.places()).hasSize(cursor.places().size());
    }
  }

  /** Topics of a thousand partitions at most. */
  private static Cursor of(int partitions, LongSupplier offsets) {
    TreeMap<TopicPartition, Cursor.Place> places = new TreeMap<>();
    for (int i = 0; i < partitions; i++) {
      TopicPartition partition = new TopicPartition(new UUID(7, -i / 1_000), i % 1_000);
      places.put(partition, new Cursor.Place(3 + i / 2_000, offsets.getAsLong(), 2 + i % 3));
    }
    return new Cursor("4294967297", 1_732_000_000_000L, places);
  }

  @Test
  void aGarbledCursorIsNoCursor() {
    isNoCursorGarbled(SAMPLE);
    isNoCursorGarbled(of(70, () -> 5));
  }

  private static void isNoCursorGarbled(Cursor cursor) {
    byte[] bytes = Base64.getUrlDecoder().decode(cursor.encode());
    for (int bit = 0; bit < bytes.length * 8; bit++) {
      byte[] flipped = bytes.clone();
      flipped[bit / 8] ^= (byte) (1 << (bit % 8));
      assertThat(Cursor.decode(text(flipped))).as("bit %d", bit).isEmpty();
    }
    for (int cut = 0; cut < bytes.length; cut++) {
      assertThat(Cursor.decode(text(Arrays.copyOf(bytes, cut)))).isEmpty();
    }
  }

  @Test
  void whateverTextItIsDecodingAnswersAndTakesLittle() {
    long seed = Long.getLong("ottla.seed", System.nanoTime());
    Random random = new Random(seed);
    for (int i = 0; i < 20_000; i++) {
      byte[] bytes = new byte[random.nextInt(60)];
      random.nextBytes(bytes);
      assertThat(Cursor.decode(text(bytes))).as("seed %d", seed).isEmpty();
    }
    assertThat(Cursor.decode("")).isEmpty();
    assertThat(Cursor.decode("ä ö=")).isEmpty();
    assertThat(Cursor.decode("A".repeat(1_000_000))).isEmpty();
  }

  @Test
  void aWellSummedLieIsNoCursorEither() {
    byte[][] lies = {
      {1, 0x7f, 0, 0}, // an id longer than the cursor
      {1, 1, '7', 0, 5}, // topics that are not there
      {1, 1, '7', 0, 0, 9}, // something behind the end
      {1, 1, '7', -1, -1, -1, -1, -1, -1, -1, -1, -1, -1, 1, 0}, // an endless number
      {3, 1, '7', 0, 5}, // the same with leader epochs
      {5, 1, '7', 0, 0}, // another version
      {2, 1, '7', 0, 0, 9}, // packed, and something behind the end
      {2, 1, '7', 0, 5}, // packed, and topics that are not there
      {4, 1, '7', 0, 0, 9}, // packed with leader epochs, and something behind the end
    };
    for (byte[] lie : lies) {
      CRC32C crc = new CRC32C();
      crc.update(lie);
      byte[] summed =
          ByteBuffer.allocate(lie.length + 4).put(lie).putInt((int) crc.getValue()).array();
      assertThat(Cursor.decode(text(summed))).isEmpty();
    }
  }

  private static String text(byte[] bytes) {
    return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
  }
}
