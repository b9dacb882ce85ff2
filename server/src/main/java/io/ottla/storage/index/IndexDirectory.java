package io.ottla.storage.index;

import io.ottla.platform.disk.Disk;
import io.ottla.storage.index.IndexFile.CorruptFileException;
import io.ottla.storage.index.IndexFile.Header;
import io.ottla.storage.index.IndexFile.LogVersion;
import io.ottla.storage.index.IndexFile.SortedEntries;
import java.io.IOException;
import java.nio.channels.ClosedChannelException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.PrimitiveIterator;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The index of one log: {@link IndexFile}s for disjoint ranges of offsets, with any gaps between
 * them. It keeps nothing in memory.
 *
 * <h2>On disk</h2>
 *
 * <pre>{@code
 * 0-524288.keys        the offsets from 0 up to, but excluding, 524288
 * 524288-530000.keys
 * 530000.partial       a file that is being written
 * }</pre>
 *
 * <h2>Invariant</h2>
 *
 * A lookup reports a range as indexed only if it has read all its matching offsets from verified
 * blocks of files that the caller accepts.
 *
 * <h2>Threads</h2>
 *
 * One thread calls {@link #retainIf} and {@link #add}. Any thread may call {@link #find}.
 *
 * <h2>Failure</h2>
 *
 * A corrupt file is deleted by whoever reads it, with those that it was being merged with, which
 * leaves a gap. A crash during a merge leaves overlapping files, of which the largest is used.
 */
public final class IndexDirectory {
  private static final Logger LOG = LoggerFactory.getLogger(IndexDirectory.class);

  private static final Pattern FILE_NAME = Pattern.compile("(\\d{1,18})-(\\d{1,18})\\.keys");

  /** Bounds the duration of one lookup. */
  private static final int MAX_FILES_PER_LOOKUP = 32;

  private final Disk disk;
  private final Path directory;

  /** A file, and the range that its name states. */
  private record Listed(Path path, long baseOffset, long nextOffset) {}

  public IndexDirectory(Disk disk, Path directory) {
    this.disk = disk;
    this.directory = directory;
  }

  /**
   * Looks up a part of the non-empty range {@code [fromOffset, toOffset)}. A file that cannot be
   * read counts as a gap.
   *
   * @param newestFirst whether the part is at the end of the range, and not at its start
   * @param isValid tests whether a file was built from the log that the caller reads
   * @return the result for at least one offset
   */
  public IndexLookup find(
      IndexQuery query,
      long fromOffset,
      long toOffset,
      boolean newestFirst,
      Predicate<LogVersion> isValid) {
    List<Listed> files = overlapping(fromOffset, toOffset);
    long start = newestFirst ? toOffset : fromOffset;
    long reached = start;
    long gapEnd = newestFirst ? fromOffset : toOffset;
    NavigableSet<Long> found =
        new TreeSet<>(newestFirst ? Comparator.<Long>reverseOrder() : Comparator.naturalOrder());
    int searchedFiles = 0;
    for (Listed file : newestFirst ? files.reversed() : files) {
      long from = Math.max(file.baseOffset(), fromOffset);
      long to = Math.min(file.nextOffset(), toOffset);
      long near = newestFirst ? to : from;
      long far = newestFirst ? from : to;
      if (near != reached || searchedFiles++ == MAX_FILES_PER_LOOKUP) {
        gapEnd = near;
        break;
      }
      Optional<List<Long>> offsets = search(file, query, from, to, newestFirst, isValid);
      if (offsets.isEmpty()) {
        gapEnd = far;
        break;
      }
      found.addAll(offsets.get());
      reached = far;
      if (found.size() >= IndexLookup.MAX_OFFSETS) {
        // The search for a value may have stopped early, so later offsets are incomplete.
        while (found.size() > IndexLookup.MAX_OFFSETS) {
          found.removeLast();
        }
        reached = newestFirst ? found.last() : found.last() + 1;
        break;
      }
    }
    boolean isIndexed = reached != start;
    long end = isIndexed ? reached : gapEnd;
    return newestFirst
        ? new IndexLookup(end, start, isIndexed, List.copyOf(found.reversed()))
        : new IndexLookup(start, end, isIndexed, List.copyOf(found));
  }

  private List<Listed> overlapping(long fromOffset, long toOffset) {
    try {
      return select(disk.list(directory)).stream()
          .filter(file -> file.baseOffset() < toOffset && file.nextOffset() > fromOffset)
          .toList();
    } catch (IOException e) {
      LOG.debug("cannot list a key index: directory={}", directory, e);
      return List.of();
    }
  }

  /** Returns disjoint files in offset order. */
  private static List<Listed> select(List<Path> paths) {
    List<Listed> files = new ArrayList<>();
    for (Path path : paths) {
      Matcher name = FILE_NAME.matcher(path.getFileName().toString());
      if (name.matches()) {
        files.add(new Listed(path, Long.parseLong(name.group(1)), Long.parseLong(name.group(2))));
      }
    }
    files.sort(
        Comparator.comparingLong(Listed::baseOffset).thenComparingLong(file -> -file.nextOffset()));
    List<Listed> disjoint = new ArrayList<>();
    for (Listed file : files) {
      if (disjoint.isEmpty() || file.baseOffset() >= disjoint.getLast().nextOffset()) {
        disjoint.add(file);
      }
    }
    return disjoint;
  }

  /** Returns empty if the file is invalid or unreadable. */
  private Optional<List<Long>> search(
      Listed listed,
      IndexQuery query,
      long fromOffset,
      long toOffset,
      boolean newestFirst,
      Predicate<LogVersion> isValid) {
    try (IndexFile file = open(listed)) {
      if (!isValid.test(file.header().version())) {
        return Optional.empty();
      }
      List<Integer> hashes = new ArrayList<>();
      query.values().forEach(v -> hashes.add(IndexEntries.hash(file.header().function(), v)));
      if (query.includesFramed()) {
        hashes.add(IndexEntries.FRAMED_HASH);
      }
      List<Long> offsets = new ArrayList<>();
      for (int hash : hashes) {
        file.find(hash, fromOffset, toOffset, newestFirst, IndexLookup.MAX_OFFSETS, offsets::add);
      }
      return Optional.of(offsets);
    } catch (CorruptFileException e) {
      deleteCorrupt(listed.path(), e);
      return Optional.empty();
    } catch (IOException e) {
      // Usually the file has just been merged into another.
      LOG.debug("cannot read a key index: file={}", listed.path(), e);
      return Optional.empty();
    }
  }

  private IndexFile open(Listed listed) throws IOException {
    IndexFile file = IndexFile.open(disk, listed.path());
    if (!pathOf(file.header()).equals(listed.path())) {
      file.close();
      throw new CorruptFileException("the name does not match the header");
    }
    return file;
  }

  private Path pathOf(Header header) {
    return directory.resolve(header.baseOffset() + "-" + header.nextOffset() + ".keys");
  }

  private void deleteCorrupt(Path path, CorruptFileException cause) {
    try {
      disk.delete(path);
      LOG.info("deleted a corrupt index: file={} reason={}", path, cause.getMessage());
    } catch (IOException e) {
      LOG.warn("cannot delete a corrupt index: file={} reason={}", path, e.toString());
    }
  }

  /**
   * Deletes everything but the intact files that satisfy a condition.
   *
   * @return the remaining files in offset order, as a mutable list
   */
  public List<Header> retainIf(Predicate<Header> condition) throws IOException {
    List<Path> paths = disk.list(directory);
    var obsolete = new TreeSet<>(paths);
    List<Header> retained = new ArrayList<>();
    for (Listed listed : select(paths)) {
      try (IndexFile file = open(listed)) {
        if (condition.test(file.header())) {
          retained.add(file.header());
          obsolete.remove(listed.path());
        }
      } catch (CorruptFileException e) {
        deleteCorrupt(listed.path(), e);
      } catch (NoSuchFileException e) {
        // A lookup has found it corrupt.
      }
    }
    for (Path path : obsolete) {
      disk.deleteTree(path);
    }
    return retained;
  }

  /**
   * Adds a file, and merges the preceding ones into it while they are at most twice as large. The
   * number of files that are not full thus stays logarithmic.
   *
   * @param preceding the valid files before the new one in offset order, which this method updates
   * @param entries those of all offsets from their base offset up to {@code nextOffset}
   */
  public void add(
      List<Header> preceding,
      IndexEntries entries,
      long nextOffset,
      long logBytes,
      LogVersion version)
      throws IOException {
    var added =
        new Header(
            entries.baseOffset(),
            nextOffset,
            entries.count(),
            logBytes,
            entries.function(),
            version,
            /* hasFilter= */ false);
    List<Header> inputs =
        mergeable(preceding, added, IndexEntries.MAX_ENTRIES, IndexEntries.MAX_OFFSETS);
    Header merged = write(inputs, added, entries.sort(), () -> false);
    for (Header input : inputs) {
      delete(input);
    }
    preceding.removeAll(inputs);
    preceding.add(merged);
  }

  /** Returns the last of some files in offset order that should be merged with the next one. */
  public static List<Header> mergeable(
      List<Header> preceding, Header next, int maxEntries, long maxOffsets) {
    List<Header> inputs = new ArrayList<>();
    long baseOffset = next.baseOffset();
    long count = next.entryCount();
    for (Header previous : preceding.reversed()) {
      if (previous.nextOffset() != baseOffset
          || !previous.function().equals(next.function())
          || previous.version().erasureCount() != next.version().erasureCount()
          || previous.entryCount() > 2 * count
          || previous.entryCount() + count > maxEntries
          || next.nextOffset() - previous.baseOffset() > maxOffsets) {
        break;
      }
      inputs.addFirst(previous);
      baseOffset = previous.baseOffset();
      count += previous.entryCount();
    }
    return inputs;
  }

  /**
   * Writes one file with the entries of adjacent files and of the offsets after them. It needs the
   * same heap for any size. The inputs remain, unless one is corrupt.
   *
   * @param inputs in offset order
   * @param added describes the offsets after the inputs, of which there may be none
   * @param entries begins with their entries, sorted
   * @throws ClosedChannelException if the write is cancelled
   */
  public Header write(
      List<Header> inputs, Header added, long[] entries, BooleanSupplier isCancelled)
      throws IOException {
    List<Header> parts = Stream.concat(inputs.stream(), Stream.of(added)).toList();
    var header =
        new Header(
            parts.getFirst().baseOffset(),
            added.nextOffset(),
            parts.stream().mapToInt(Header::entryCount).sum(),
            parts.stream().mapToLong(Header::logBytes).sum(),
            added.function(),
            added.version(),
            added.hasFilter());
    long offsetShift = added.baseOffset() - header.baseOffset();
    PrimitiveIterator.OfLong newest = Arrays.stream(entries, 0, added.entryCount()).iterator();
    Path partial = directory.resolve(header.baseOffset() + ".partial");
    disk.createDirectories(directory);
    try {
      disk.delete(partial);
      merge(
          inputs,
          header,
          () -> newest.hasNext() ? newest.nextLong() + offsetShift : Long.MAX_VALUE,
          merged -> IndexFile.write(disk, partial, header, cancellable(merged, isCancelled)));
      disk.rename(partial, pathOf(header));
    } finally {
      disk.delete(partial);
    }
    return header;
  }

  /** Receives the result of a merge. */
  @FunctionalInterface
  private interface Output {
    void write(SortedEntries entries) throws IOException;
  }

  /** The largest input is the first, so most entries pass through only one or two comparisons. */
  private void merge(List<Header> inputs, Header result, SortedEntries later, Output output)
      throws IOException {
    if (inputs.isEmpty()) {
      output.write(later);
      return;
    }
    Path path = pathOf(inputs.getLast());
    try (IndexFile file = IndexFile.open(disk, path)) {
      SortedEntries merged = MergedEntries.of(file, result.baseOffset(), later);
      merge(inputs.subList(0, inputs.size() - 1), result, merged, output);
    } catch (CorruptFileException e) {
      deleteCorrupt(path, e);
      throw e;
    }
  }

  private static SortedEntries cancellable(SortedEntries entries, BooleanSupplier isCancelled) {
    return () -> {
      if (isCancelled.getAsBoolean()) {
        throw new ClosedChannelException();
      }
      return entries.next();
    };
  }

  /** Maps a file into memory. The caller must close it. */
  public IndexFile map(Header header) throws IOException {
    return IndexFile.map(disk, pathOf(header));
  }

  public void delete(Header header) throws IOException {
    disk.delete(pathOf(header));
  }

  /** Deletes the directory with all its files. */
  public void delete() throws IOException {
    disk.deleteTree(directory);
  }
}
