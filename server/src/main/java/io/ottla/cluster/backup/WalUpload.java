package io.ottla.cluster.backup;

import static java.util.Objects.requireNonNull;

import io.ottla.cluster.backup.BackupException.Failure;
import io.ottla.cluster.backup.BackupRequest.EntryRange;
import io.ottla.cluster.backup.BackupRequest.Position;
import io.ottla.cluster.backup.BackupRequest.UploadedWal;
import io.ottla.cluster.backup.archive.ClusterArchive;
import io.ottla.cluster.backup.archive.ObjectKeys;
import io.ottla.cluster.backup.archive.WalObject;
import io.ottla.platform.concurrent.ParallelIo;
import io.ottla.replication.api.Entry;
import io.ottla.replication.api.LeaderJournal;
import io.ottla.replication.api.MissingEntryException;
import io.ottla.storage.bucket.Content;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;

/**
 * Copies ranges of the local leaders' journals into WAL objects. Holds about 32 MiB, or less with a
 * small heap, however long the ranges are. It ends after about 64 MiB, in equal shares for the
 * groups, so that all journals are released in turn while a backlog is uploaded. Single use; not
 * thread-safe.
 */
final class WalUpload {
  private static final int OBJECT_BYTES =
      Math.clamp(Runtime.getRuntime().maxMemory() / 128, 1, 4 << 20);
  private static final int PARALLEL_UPLOADS = 4;
  private static final long MAX_BYTES = 64L << 20;

  private final ClusterArchive archive;
  private final long generation;
  private final List<WalObject> uploaded = new ArrayList<>();
  private final List<SealedObject> sealed = new ArrayList<>();

  // The object being filled, and the start of its last range.
  private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();
  private final List<WalObject.Range> ranges = new ArrayList<>();
  private long afterIndex;
  private int rangeStartBytes;

  /** How many more bytes the current group may add. */
  private long shareBytes;

  /** Ends the read of a journal. */
  private static final class ShareUsedException extends IOException {
    private static final long serialVersionUID = 1L;
  }

  private record SealedObject(Content content, List<WalObject.Range> ranges) {}

  WalUpload(ClusterArchive archive, long generation) {
    this.archive = archive;
    this.generation = generation;
  }

  /**
   * Waits for one of the permits, and holds it during the upload.
   *
   * @param known positions by group whose checksums need not be read again
   */
  UploadedWal run(
      BackupHost host, List<EntryRange> requested, Map<Integer, Position> known, Semaphore permits)
      throws IOException {
    Map<Integer, LeaderJournal> leaders = new HashMap<>();
    for (EntryRange range : requested) {
      leaders.put(range.group(), leaderOf(host, range));
    }
    // All gaps are reported at once, so that their snapshots are repeated together.
    Set<Integer> incomplete = new TreeSet<>();
    Optional<Failure> failure = Optional.empty();
    permits.acquireUninterruptibly();
    try {
      for (EntryRange range : requested) {
        shareBytes = Math.max(OBJECT_BYTES, MAX_BYTES / requested.size());
        if (!copy(requireNonNull(leaders.get(range.group())), range)) {
          incomplete.add(range.group());
        }
      }
      seal();
      flush();
    } catch (IOException e) {
      failure = Optional.of(Failure.of(e));
    } finally {
      permits.release();
    }
    List<Position> ends = new ArrayList<>();
    for (WalObject.Range last : lastRanges()) {
      try {
        if (!incomplete.contains(last.group())) {
          ends.add(endOf(last, requireNonNull(leaders.get(last.group())), known));
        }
      } catch (MissingEntryException e) {
        incomplete.add(last.group());
      }
    }
    return new UploadedWal(uploaded, ends, List.copyOf(incomplete), failure);
  }

  /** Returns false if entries are missing. */
  private boolean copy(LeaderJournal leader, EntryRange range) throws IOException {
    int group = range.group();
    afterIndex = range.afterIndex();
    if (!leader.contains(afterIndex + 1)) {
      return false;
    }
    try {
      leader.read(afterIndex, range.lastIndex(), entry -> add(group, entry));
      endRange(group, range.lastIndex());
      return true;
    } catch (ShareUsedException e) {
      return true;
    } catch (MissingEntryException e) {
      // A range must cover the entries that were added, although no restore point will need them.
      if (bytes.size() > rangeStartBytes) {
        endRange(group, range.lastIndex());
      }
      return false;
    }
  }

  private Collection<WalObject.Range> lastRanges() {
    Map<Integer, WalObject.Range> byGroup = new TreeMap<>();
    uploaded.forEach(object -> object.ranges().forEach(range -> byGroup.put(range.group(), range)));
    return byGroup.values();
  }

  private static Position endOf(
      WalObject.Range range, LeaderJournal leader, Map<Integer, Position> known)
      throws IOException {
    Position position = known.get(range.group());
    return position != null && position.index() == range.lastIndex()
        ? position
        : new Position(
            range.group(), leader.term(), range.lastIndex(), leader.checksum(range.lastIndex()));
  }

  private static LeaderJournal leaderOf(BackupHost host, EntryRange range) throws BackupException {
    return host.localLeader(range.group())
        .filter(journal -> journal.commitIndex() >= range.lastIndex())
        .orElseThrow(() -> BackupException.noLeader(range.group()));
  }

  private void add(int group, Entry entry) throws IOException {
    byte[] encoded = WalObject.encode(group, entry);
    bytes.writeBytes(encoded);
    shareBytes -= encoded.length;
    if (bytes.size() >= OBJECT_BYTES) {
      endRange(group, entry.index());
      seal();
      if (sealedBytes() >= (long) PARALLEL_UPLOADS * OBJECT_BYTES) {
        flush();
      }
    }
    if (shareBytes <= 0) {
      endRange(group, entry.index());
      throw new ShareUsedException();
    }
  }

  private void endRange(int group, long lastIndex) {
    if (lastIndex > afterIndex) {
      ranges.add(new WalObject.Range(group, afterIndex, lastIndex, bytes.size() - rangeStartBytes));
      afterIndex = lastIndex;
      rangeStartBytes = bytes.size();
    }
  }

  private long sealedBytes() {
    return sealed.stream().mapToLong(object -> object.content().sizeBytes()).sum();
  }

  private void seal() {
    if (!ranges.isEmpty()) {
      sealed.add(new SealedObject(Content.of(bytes.toByteArray()), List.copyOf(ranges)));
      bytes.reset();
      ranges.clear();
      rangeStartBytes = 0;
    }
  }

  /** After a failure, keeps the objects up to the first one that is missing. */
  private void flush() throws IOException {
    Map<SealedObject, WalObject> stored = new ConcurrentHashMap<>();
    try {
      ParallelIo.forEach(
          sealed,
          PARALLEL_UPLOADS,
          object ->
              stored.put(
                  object,
                  new WalObject(
                      archive.upload(ObjectKeys.newWal(generation), object.content()),
                      object.ranges())));
    } finally {
      sealed.stream().takeWhile(stored::containsKey).map(stored::get).forEach(uploaded::add);
      sealed.clear();
    }
  }
}
