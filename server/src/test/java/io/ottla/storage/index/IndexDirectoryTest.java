package io.ottla.storage.index;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.SimulatedDisk;
import io.ottla.storage.index.IndexFile.Header;
import io.ottla.storage.index.IndexFile.LogVersion;
import io.ottla.testkit.Golden;
import io.ottla.testkit.Seeds;
import io.ottla.testkit.TestScale;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.function.LongFunction;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class IndexDirectoryTest {
  private static final Path PATH = Path.of("/index");
  private static final SipHash FUNCTION = new SipHash(0x0706050403020100L, 0x0f0e0d0c0b0a0908L);
  private static final LogVersion VERSION = new LogVersion(new UUID(1, 2), 3, 4, 5, 6);

  /** A key that starts with this counts as framed. */
  private static final String FRAMED = "f";

  private final Disk disk = new SimulatedDisk();
  private final IndexDirectory directory = new IndexDirectory(disk, PATH);
  private final List<Header> files = new ArrayList<>();

  @Test
  void hashIsThatOfThePaper() {
    ByteBuffer message = ByteBuffer.allocate(15);
    for (int i = 0; i < message.limit(); i++) {
      message.put(i, (byte) i);
    }

    assertThat(FUNCTION.hash(message)).isEqualTo(0xa129ca6149be45e5L);
    assertThat(FUNCTION.hash(message.limit(0))).isEqualTo(0x726fdb47dd0e0e31L);
  }

  @Test
  void formatIsUnchanged() throws IOException {
    add(10, 13, offset -> offset == 11 ? FRAMED : "k");

    Golden golden = Golden.named("key-index");
    golden.add("10-13.keys", disk.readAll(PATH.resolve("10-13.keys")));
    golden.verify();
  }

  @Test
  void lookupsReturnExactlyTheMatchesOfTheCoveredOffsets() {
    Seeds.tryEach(
        TestScale.of(10, 300),
        seed -> {
          var random = new Random(seed);
          directory.delete();
          files.clear();
          List<String> keys = new ArrayList<>();
          List<Boolean> isCovered = new ArrayList<>();
          for (int file = 0; file < 12; file++) {
            int from = keys.size();
            boolean isGap = random.nextInt(5) == 0;
            for (int i = 1 + random.nextInt(random.nextBoolean() ? 5 : 900); i > 0; i--) {
              keys.add(random.nextBoolean() ? "hot" : randomKey(random));
              isCovered.add(!isGap);
            }
            if (!isGap) {
              add(from, keys.size(), offset -> keys.get((int) offset));
            }
          }

          for (int i = 0; i < 20; i++) {
            Set<String> wanted = Set.copyOf(List.of(randomKey(random), i % 2 == 0 ? "hot" : "x"));
            boolean includesFramed = random.nextBoolean();
            int from = random.nextInt(keys.size());
            int to = 1 + random.nextInt(from, keys.size());

            assertThat(candidates(wanted, includesFramed, from, to, random.nextBoolean()))
                .isEqualTo(
                    LongStream.range(from, to)
                        .filter(offset ->
                            !isCovered.get((int) offset)
                                || wanted.contains(keys.get((int) offset))
                                || (includesFramed && isFramed(keys.get((int) offset))))
                        .boxed()
                        .toList());
          }
        });
  }

  @Test
  void noDamagedByteAndNoTruncationHidesAnOffset() throws IOException {
    add(0, 300, offset -> offset % 2 == 0 ? "even" : "odd");
    Path file = PATH.resolve("0-300.keys");
    byte[] intact = disk.readAll(file);
    List<Long> even = LongStream.range(0, 150).map(i -> 2 * i).boxed().toList();

    for (int position = 0; position < intact.length; position += TestScale.of(7, 1)) {
      byte[] flipped = intact.clone();
      flipped[position] ^= 1;
      for (byte[] damaged : List.of(flipped, Arrays.copyOf(intact, position))) {
        disk.writeDurably(file, damaged);

        List<Long> found = candidates(Set.of("even"), false, 0, 300, position % 2 == 0);

        assertThat(found.containsAll(even)).as("position %d", position).isTrue();
        assertThat(disk.exists(file)).as("position %d", position).isEqualTo(found.equals(even));
      }
    }
  }

  @Test
  void fileUnderAnotherNameIsNotUsed() throws IOException {
    add(0, 10, _ -> "k");
    disk.rename(PATH.resolve("0-10.keys"), PATH.resolve("0-20.keys"));

    assertThat(candidates(Set.of("other"), false, 0, 20, false)).hasSize(20);
  }

  @Test
  void smallFilesAreMerged() throws IOException {
    for (int offset = 0; offset < 1000; offset += 2) {
      add(offset, offset + 2, Long::toString);
    }

    assertThat(disk.list(PATH)).hasSameSizeAs(files).hasSizeLessThan(10);
    assertThat(candidates(Set.of("501"), false, 0, 1000, false)).containsExactly(501L);
  }

  @Test
  void leftoversOfACrashAreIgnoredAndThenDeleted() throws IOException {
    add(0, 10, _ -> "k");
    byte[] input = disk.readAll(PATH.resolve("0-10.keys"));
    add(10, 20, _ -> "other");
    disk.writeDurably(PATH.resolve("0-10.keys"), input);
    disk.writeDurably(PATH.resolve("partial"), input);

    assertThat(candidates(Set.of("other"), false, 0, 20, true)).hasSize(10).startsWith(10L);
    assertThat(directory.retainIf(_ -> true)).isEqualTo(files);
    assertThat(disk.list(PATH)).containsExactly(PATH.resolve("0-20.keys"));
    assertThat(disk.sizeBytes(PATH.resolve("0-20.keys"))).isEqualTo(files.getFirst().sizeBytes());
  }

  private static String randomKey(Random random) {
    return (random.nextInt(10) == 0 ? FRAMED : "k") + random.nextInt(30);
  }

  private static boolean isFramed(String key) {
    return key.startsWith(FRAMED);
  }

  private static ByteBuffer bytes(String text) {
    return ByteBuffer.wrap(text.getBytes(UTF_8));
  }

  private void add(long from, long to, LongFunction<String> keys) throws IOException {
    var entries = new IndexEntries(from, FUNCTION);
    for (long offset = from; offset < to; offset++) {
      entries.add(offset, bytes(keys.apply(offset)), isFramed(keys.apply(offset)));
    }
    directory.add(files, entries, to, 100, VERSION);
  }

  /** Returns the offsets that a reader would have to examine, in ascending order. */
  private List<Long> candidates(
      Set<String> keys, boolean includesFramed, long from, long to, boolean newestFirst) {
    Set<ByteBuffer> values =
        keys.stream().map(IndexDirectoryTest::bytes).collect(Collectors.toSet());
    var query = new IndexQuery(IndexQuery.Field.KEY, values, includesFramed);
    List<Long> offsets = new ArrayList<>();
    while (from < to) {
      IndexLookup part = directory.find(query, from, to, newestFirst, VERSION::equals);
      assertThat(part.toOffset()).isGreaterThan(part.fromOffset());
      assertThat(newestFirst ? part.toOffset() : part.fromOffset())
          .isEqualTo(newestFirst ? to : from);
      assertThat(part.offsets().size()).isLessThanOrEqualTo(IndexLookup.MAX_OFFSETS);
      offsets.addAll(
          newestFirst ? 0 : offsets.size(),
          part.isIndexed()
              ? part.offsets()
              : LongStream.range(part.fromOffset(), part.toOffset()).boxed().toList());
      from = newestFirst ? from : part.toOffset();
      to = newestFirst ? part.fromOffset() : to;
    }
    return offsets;
  }
}
