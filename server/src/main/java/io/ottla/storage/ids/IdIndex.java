package io.ottla.storage.ids;

import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.DiskSpace;
import io.ottla.storage.index.IndexDirectory;
import io.ottla.storage.index.IndexFile;
import io.ottla.storage.index.IndexFile.CorruptFileException;
import io.ottla.storage.index.IndexFile.Header;
import io.ottla.storage.index.IndexFile.LogVersion;
import io.ottla.storage.index.SipHash;
import io.ottla.storage.log.PartitionLog;
import java.io.IOException;
import java.nio.channels.ClosedChannelException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.ToLongFunction;
import java.util.stream.LongStream;

/**
 * Finds the blocks of an {@link IdLog} that may have a hash. Each replica derives its own {@link
 * IndexFile}s from the log, so they are in no checkpoint or backup. Thread-safe.
 *
 * <h2>Invariants</h2>
 *
 * <ul>
 *   <li>The files are disjoint, and were built from blocks that the log has or had.
 *   <li>A lookup reports every block that has one of its hashes, or fails.
 * </ul>
 *
 * <h2>Threads</h2>
 *
 * A lookup indexes the newest blocks itself, and merges only small files. {@link #update} does all
 * longer work, and merges without blocking lookups.
 *
 * <h2>Failure</h2>
 *
 * A corrupt file is deleted, and then built again.
 */
final class IdIndex {
  /**
   * A lookup scans one of the newest blocks for each hash, within these bounds, or indexes them.
   */
  private static final int MIN_SCANNED_BLOCKS = 4;

  private static final int MAX_SCANNED_BLOCKS = 32;

  /** This many are left to the first lookup, so that a follower merges less. */
  private static final int MAX_DEFERRED_BLOCKS = 512;

  /** The most blocks that are indexed at once. Their entries take up to 2 MiB. */
  private static final int MAX_BLOCKS_PER_STEP = 1024;

  /** Bounds a merge that blocks lookups to a few milliseconds. */
  private static final int MAX_SMALL_ENTRIES = 1 << 16;

  /** Bounds a merge to seconds, and a file to 0.7 GB. */
  private static final int MAX_ENTRIES = 1 << 26;

  /** The records have hashes already. */
  private static final SipHash NO_FUNCTION = new SipHash(0, 0);

  /** For the files that stay mapped between lookups. Linux allows a process 65,530 mappings. */
  private static final Semaphore MAPPINGS = new Semaphore(16_384);

  private final Disk disk;
  private final IdBlocks blocks;
  private final PartitionLog log;
  private final IndexDirectory directory;
  private final UUID logId;

  /** Held by {@link #update}, before {@link #lock}. */
  private final ReentrantLock updateLock = new ReentrantLock();

  /** Guards the following fields. Deliberately held during I/O. */
  private final ReentrantLock lock = new ReentrantLock(/* fair= */ true);

  private final List<Header> files = new ArrayList<>();
  private final Map<Header, IndexFile> mapped = new HashMap<>(0);
  private List<Header> merging = List.of();
  private boolean isLoaded;

  private volatile boolean isClosed;
  private volatile long sizeBytes;

  /** The blocks to search: some offsets, and all from {@code scanFrom} on. */
  record Candidates(NavigableSet<Long> offsets, long scanFrom) {}

  /** The offsets {@code [from, to)}, which no file covers. */
  private record Gap(long from, long to) {}

  IdIndex(Disk disk, IdBlocks blocks, UUID logId) {
    this.disk = disk;
    this.blocks = blocks;
    this.log = blocks.log();
    this.directory = new IndexDirectory(disk, log.directory().resolve(IdLog.INDEX_DIRECTORY));
    this.logId = logId;
  }

  long sizeBytes() {
    return sizeBytes;
  }

  /**
   * Returns the blocks at {@code [fromOffset, toOffset)} that may have any of some hashes.
   *
   * @throws IOException also if {@link #update} has yet to index many of the blocks
   */
  Candidates find(long[] hashes, long fromOffset, long toOffset) throws IOException {
    lock.lock();
    try {
      load();
      int maxScanned = Math.clamp(hashes.length, MIN_SCANNED_BLOCKS, MAX_SCANNED_BLOCKS);
      for (var gap = findGap(fromOffset, toOffset, maxScanned);
          gap.isPresent();
          gap = findGap(fromOffset, toOffset, maxScanned)) {
        if (gap.get().to() - gap.get().from() > MAX_BLOCKS_PER_STEP) {
          throw new IOException("their index is being rebuilt");
        }
        fill(gap.get());
      }

      NavigableSet<Long> offsets = new TreeSet<>();
      for (Header file : files) {
        search(file, hashes, offsets);
      }
      long indexedTo = files.isEmpty() ? 0 : files.getLast().nextOffset();
      return new Candidates(
          offsets.subSet(fromOffset, true, toOffset, false), Math.max(fromOffset, indexedTo));
    } finally {
      lock.unlock();
    }
  }

  private void search(Header header, long[] hashes, NavigableSet<Long> offsets) throws IOException {
    try {
      if (!mapped.containsKey(header)) {
        IndexFile file = directory.map(header);
        if (!MAPPINGS.tryAcquire()) {
          try (file) {
            file.findFiltered(hashes, offsets::add);
          }
          return;
        }
        mapped.put(header, file);
      }
      Objects.requireNonNull(mapped.get(header)).findFiltered(hashes, offsets::add);
    } catch (CorruptFileException | NoSuchFileException e) {
      remove(List.of(header));
      throw e;
    }
  }

  /**
   * Does one step of the work that is due: deletes expired files, and indexes or merges.
   *
   * @param reserveBytes gives the free space that a merge must leave
   * @return false if there was nothing to index or merge
   */
  boolean update(ToLongFunction<DiskSpace> reserveBytes) throws IOException {
    updateLock.lock();
    try {
      List<Header> inputs;
      lock.lock();
      try {
        load();
        remove(files.stream().filter(file -> file.nextOffset() <= log.startOffset()).toList());
        merging = nextMerge(reserveBytes);
        inputs = merging;
        if (inputs.isEmpty()) {
          Optional<Gap> gap = findGap(blocks.intactFrom(), log.endOffset(), MAX_DEFERRED_BLOCKS);
          if (gap.isPresent()) {
            fill(gap.get());
          }
          return gap.isPresent();
        }
      } finally {
        lock.unlock();
      }
      long nextOffset = inputs.getLast().nextOffset();
      write(inputs, headerOf(nextOffset, nextOffset, 0), new long[0]);
      return true;
    } finally {
      updateLock.unlock();
    }
  }

  /** Returns the longest run of files that is due for a merge, or none. */
  private List<Header> nextMerge(ToLongFunction<DiskSpace> reserveBytes) throws IOException {
    List<Header> longest = List.of();
    for (int i = 1; i < files.size(); i++) {
      List<Header> run = mergeable(files.subList(0, i), files.get(i), MAX_ENTRIES);
      run.add(files.get(i));
      if (run.size() > Math.max(1, longest.size())) {
        DiskSpace space = disk.space(log.directory());
        long spareBytes = space.usableBytes() - reserveBytes.applyAsLong(space);
        longest = run.stream().mapToLong(Header::sizeBytes).sum() < spareBytes ? run : longest;
      }
    }
    return longest;
  }

  /** Leaves out a file that has begun to expire, so that it is deleted in the end. */
  private List<Header> mergeable(List<Header> preceding, Header next, int maxEntries) {
    List<Header> usable =
        preceding.stream().filter(file -> file.baseOffset() >= log.startOffset()).toList();
    return IndexDirectory.mergeable(usable, next, maxEntries, IndexFile.MAX_FILTERED_OFFSETS);
  }

  /** Returns the first gap in a range, unless it is at the end and short. */
  private Optional<Gap> findGap(long fromOffset, long toOffset, int maxTailBlocks) {
    long reached = fromOffset;
    for (Header file : files) {
      if (file.baseOffset() > reached) {
        return Optional.of(new Gap(reached, file.baseOffset()));
      }
      reached = Math.max(reached, file.nextOffset());
    }
    return toOffset - reached > maxTailBlocks
        ? Optional.of(new Gap(reached, toOffset))
        : Optional.empty();
  }

  /** Indexes the start of a gap. */
  private void fill(Gap gap) throws IOException {
    long nextOffset = Math.min(gap.to(), gap.from() + MAX_BLOCKS_PER_STEP);
    LongStream.Builder entries = LongStream.builder();
    blocks.read(
        gap.from(),
        nextOffset,
        (offset, records) -> {
          for (int at = 0; at < records.limit(); at += IdRecord.BYTES) {
            entries.add(IndexFile.filteredEntry(records.getLong(at), offset - gap.from()));
          }
        });
    long[] sorted = entries.build().toArray();
    Arrays.sort(sorted);

    Header added = headerOf(gap.from(), nextOffset, sorted.length);
    List<Header> preceding =
        files.stream()
            .filter(file -> file.nextOffset() <= gap.from() && !merging.contains(file))
            .toList();
    write(mergeable(preceding, added, MAX_SMALL_ENTRIES), added, sorted);
  }

  private Header headerOf(long baseOffset, long nextOffset, int entryCount) {
    return new Header(
        baseOffset, nextOffset, entryCount, 0, NO_FUNCTION, versionAt(nextOffset), true);
  }

  private LogVersion versionAt(long nextOffset) {
    return new LogVersion(logId, nextOffset, log.epochs().epochAt(nextOffset - 1), 0, 0);
  }

  /** Replaces some files with one that has their entries and further ones. */
  private void write(List<Header> inputs, Header added, long[] entries) throws IOException {
    Optional<Header> result;
    try {
      result = Optional.of(directory.write(inputs, added, entries, () -> isClosed));
    } catch (CorruptFileException | NoSuchFileException e) {
      result = Optional.empty(); // The gap is filled from the log.
    }
    lock.lock();
    try {
      // A lookup that found an input corrupt may have indexed its range again.
      boolean isCurrent = files.containsAll(inputs);
      remove(inputs.stream().filter(files::contains).toList());
      if (result.isEmpty() || !isCurrent) {
        remove(result.stream().filter(file -> !files.contains(file)).toList());
        throw new IOException("their index was corrupt, and is being rebuilt");
      }
      files.add(result.get());
      files.sort(Comparator.comparingLong(Header::baseOffset));
      measure();
    } finally {
      lock.unlock();
    }
  }

  private void remove(List<Header> obsolete) throws IOException {
    for (Header file : obsolete) {
      files.remove(file);
      measure();
      unmap(file);
      directory.delete(file);
    }
  }

  private void measure() {
    sizeBytes = files.stream().mapToLong(Header::sizeBytes).sum();
  }

  private void unmap(Header header) throws IOException {
    IndexFile file = mapped.remove(header);
    if (file != null) {
      MAPPINGS.release();
      file.close();
    }
  }

  /** Reads the directory once. After a crash or a recovery, it may be ahead of the log. */
  private void load() throws IOException {
    if (isClosed) {
      throw new ClosedChannelException();
    }
    if (!isLoaded) {
      files.addAll(
          directory.retainIf(file ->
              file.nextOffset() <= log.endOffset()
                  && file.version().equals(versionAt(file.nextOffset()))));
      measure();
      isLoaded = true;
    }
  }

  /** Cancels a merge, and returns once the files are no longer used. */
  void close() throws IOException {
    isClosed = true;
    updateLock.lock();
    lock.lock();
    try {
      for (Header file : files) {
        unmap(file);
      }
    } finally {
      lock.unlock();
      updateLock.unlock();
    }
  }
}
