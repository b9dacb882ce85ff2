package io.ottla.storage.index;

import io.ottla.platform.disk.Disk;
import io.ottla.storage.index.IndexFile.CorruptFileException;
import io.ottla.storage.index.IndexFile.Header;
import io.ottla.storage.index.IndexFile.LogVersion;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The index of one field of one partition: {@link IndexFile}s for disjoint ranges of offsets, with
 * any gaps between them. It keeps nothing in memory.
 *
 * <h2>On disk</h2>
 *
 * <pre>{@code
 * 0-524288.keys        the offsets from 0 up to, but excluding, 524288
 * 524288-530000.keys
 * partial              a file that is being written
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
 * A corrupt file is deleted by whoever reads it, which leaves a gap. A crash during a merge leaves
 * overlapping files, of which the largest is used.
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
      LOG.info("deleted a corrupt key index: file={} reason={}", path, cause.getMessage());
    } catch (IOException e) {
      LOG.warn("cannot delete a corrupt key index: file={} reason={}", path, e.toString());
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
    List<Header> merged = new ArrayList<>();
    while (!preceding.isEmpty() && canMerge(preceding.getLast(), entries, nextOffset, version)) {
      merged.add(preceding.removeLast());
      load(merged.getLast(), entries);
    }
    var header =
        new Header(
            entries.baseOffset(),
            nextOffset,
            entries.count(),
            logBytes + merged.stream().mapToLong(Header::logBytes).sum(),
            entries.function(),
            version);
    Path partial = directory.resolve("partial");
    disk.createDirectories(directory);
    disk.delete(partial);
    IndexFile.write(disk, partial, header, entries.sort());
    disk.rename(partial, pathOf(header));
    preceding.add(header);
    for (Header input : merged) {
      disk.delete(pathOf(input));
    }
  }

  private static boolean canMerge(
      Header previous, IndexEntries entries, long nextOffset, LogVersion version) {
    return previous.nextOffset() == entries.baseOffset()
        && previous.function().equals(entries.function())
        && previous.version().erasureCount() == version.erasureCount()
        && previous.entryCount() <= 2 * entries.count()
        && previous.entryCount() + entries.count() <= IndexEntries.MAX_ENTRIES
        && nextOffset - previous.baseOffset() <= IndexEntries.MAX_OFFSETS;
  }

  private void load(Header header, IndexEntries entries) throws IOException {
    entries.extendTo(header.baseOffset());
    try (IndexFile file = IndexFile.open(disk, pathOf(header))) {
      for (int i = 0; i < header.entryCount(); i++) {
        entries.append(file.entryAt(i));
      }
    } catch (CorruptFileException e) {
      deleteCorrupt(pathOf(header), e);
      throw e;
    }
  }

  /** Deletes the directory with all its files. */
  public void delete() throws IOException {
    disk.deleteTree(directory);
  }
}
