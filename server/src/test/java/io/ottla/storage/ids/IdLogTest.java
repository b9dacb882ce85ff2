package io.ottla.storage.ids;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.DiskFile;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.storage.log.LogConfig;
import io.ottla.storage.log.PartitionLog;
import io.ottla.storage.segment.OpenFileCache;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests an id log on real files, which its index maps into memory. */
@Tag("merge")
class IdLogTest {
  private static final long NOW_MS = 1_800_000_000_000L;

  private final Disk disk = new SystemDisk();
  private final Random random = new Random(1);
  private final List<IdRecord> appended = new ArrayList<>();

  @TempDir private Path directory;
  private PartitionLog segments;
  private IdLog log;
  private int term = 1;

  @BeforeEach
  void open() throws IOException {
    var config = new LogConfig(1 << 26, 60_000, 4096);
    segments = PartitionLog.create(disk, directory, config, new OpenFileCache(10));
    log = new IdLog(disk, segments, new UUID(1, 2), IdLog.Tail.empty(0), 0);
  }

  @AfterEach
  void close() throws IOException {
    log.close();
    segments.close();
  }

  @Test
  void recordsAreFoundInFewFilesOfUnder64BytesEach() throws IOException {
    for (int i = 0; i < 20; i++) {
      append(10_000, 1_000);
      assertFound(appended.get(random.nextInt(appended.size())));
    }

    updateIndex();

    assertThat(indexFiles()).hasSizeLessThanOrEqualTo(4);
    assertThat(log.sizeBytes()).isBetween(50L * appended.size(), 52L * appended.size());
    assertFound(appended.toArray(IdRecord[]::new));
  }

  @Test
  void singleRecordsTakeUnder64BytesEach() throws IOException {
    append(5_000, 1);

    assertFound(appended.getFirst());

    assertThat(log.sizeBytes()).isLessThan(56L * appended.size());
    assertFound(appended.toArray(IdRecord[]::new));
  }

  @Test
  void lookupLeavesALargeGapToTheUpdate() throws IOException {
    append(1_100 * 32, 32);

    assertThatIOException()
        .isThrownBy(() -> log.find(new long[] {1}, NOW_MS))
        .withMessageContaining("being rebuilt");
    updateIndex();

    assertFound(appended.getFirst());
  }

  @Test
  void corruptIndexHidesNoRecord() throws IOException {
    append(2_000, 32);
    assertFound(appended.getFirst());
    long sizeBytes = disk.sizeBytes(indexFiles().getFirst());
    long[] hashes = appended.stream().mapToLong(IdRecord::hash).toArray();

    for (long position : List.of(sizeBytes / 2, sizeBytes - 20)) {
      overwrite(indexFiles().getFirst(), position);

      assertThatIOException().isThrownBy(() -> log.find(hashes, NOW_MS));
      assertFound(appended.toArray(IdRecord[]::new));
    }
  }

  @Test
  void recordsUpToABlockWithoutACopyAreUnknownUntilItIsRepaired() throws IOException {
    append(96, 32);
    Path segment = directory.resolve("00000000000000000000.log");
    long blockBytes = disk.sizeBytes(segment) / 3;
    ByteBuffer intact =
        ByteBuffer.wrap(disk.readAll(segment)).slice((int) blockBytes, (int) blockBytes);
    overwrite(segment, blockBytes + 100);
    long[] hashes = {appended.getFirst().hash(), appended.getLast().hash()};
    long laterMs = NOW_MS + IdLog.REPAIR_TIMEOUT.toMillis();

    assertThatIOException().isThrownBy(() -> log.find(hashes, NOW_MS));
    assertThatIOException()
        .isThrownBy(() -> log.find(hashes, NOW_MS))
        .withMessageContaining("being repaired");
    assertThat(log.find(hashes, laterMs).records()).containsExactly(appended.getLast());
    assertThat(log.forgottenUpToMs()).isEqualTo(NOW_MS);

    segments.repair().setSource((_, _) -> Optional.of(intact.duplicate()));
    assertThat(segments.repair().retryRepairs()).isEqualTo(1);
    assertFound(appended.getFirst(), appended.getLast());
    assertThat(log.forgottenUpToMs()).isZero();
  }

  @Test
  void indexOfALogThatHasDivergedIsNotUsed() throws IOException {
    append(2_000, 32);
    assertFound(appended.getFirst());
    close();
    open();
    term++;

    append(2_000, 32);

    assertFound(appended.get(appended.size() * 3 / 4));
  }

  @Test
  void onlyRetainedRecordsAreKnownWithoutALookup() throws IOException {
    log = new IdLog(disk, segments, new UUID(1, 2), IdLog.Tail.empty(0), 100);

    append(200, 1);

    assertThat(log.since(100)).contains(appended.subList(100, 200));
    assertThat(log.since(200)).contains(List.of());
    assertThat(log.since(60)).isEmpty();
    assertThat(log.since(201)).isEmpty();
  }

  private void append(int count, int perEntry) throws IOException {
    for (int i = 0; i < count; i += perEntry) {
      List<IdRecord> records =
          random.longs(perEntry).mapToObj(hash -> new IdRecord(hash, 2, NOW_MS, 3, 4, 5)).toList();
      log.append(records, term, NOW_MS);
      appended.addAll(records);
    }
  }

  private void updateIndex() throws IOException {
    while (log.updateIndex(_ -> 0)) {}
  }

  private void assertFound(IdRecord... records) throws IOException {
    long[] hashes = Arrays.stream(records).mapToLong(IdRecord::hash).toArray();
    assertThat(Set.copyOf(log.find(hashes, NOW_MS).records()).containsAll(List.of(records)))
        .isTrue();
  }

  private List<Path> indexFiles() throws IOException {
    return disk.list(directory.resolve(IdLog.INDEX_DIRECTORY));
  }

  private void overwrite(Path path, long position) throws IOException {
    try (DiskFile file = disk.open(path, Disk.OpenMode.READ_WRITE)) {
      file.write(ByteBuffer.wrap(new byte[] {1, 2, 3, 4}), position);
    }
  }
}
