package io.ottla.cluster.backup;

import io.ottla.cluster.archive.ClusterArchive;
import io.ottla.cluster.archive.ObjectKeys;
import io.ottla.cluster.archive.WalObject;
import io.ottla.cluster.backup.BackupRequest.EntryRange;
import io.ottla.cluster.backup.BackupRequest.UploadedWal;
import io.ottla.platform.concurrent.ParallelIo;
import io.ottla.replication.api.Entry;
import io.ottla.replication.api.LeaderJournal;
import io.ottla.replication.api.MissingEntryException;
import io.ottla.storage.bucket.Content;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Semaphore;

/**
 * Copies ranges of the local leaders' journals into WAL objects. Holds about 32 MiB, however long
 * the ranges are. Single use; not thread-safe.
 */
final class WalUpload {
  private static final int OBJECT_BYTES = 4 << 20;
  private static final int PARALLEL_UPLOADS = 4;

  private final ClusterArchive archive;
  private final long generation;
  private final List<WalObject> uploaded = new ArrayList<>();
  private final List<SealedObject> sealed = new ArrayList<>();

  // The object being filled, and the start of its last range.
  private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();
  private final List<WalObject.Range> ranges = new ArrayList<>();
  private long afterIndex;
  private int rangeStartBytes;

  private record SealedObject(Content content, List<WalObject.Range> ranges) {}

  WalUpload(ClusterArchive archive, long generation) {
    this.archive = archive;
    this.generation = generation;
  }

  /** Waits for one of the permits, and holds it during the upload. */
  UploadedWal run(BackupHost host, List<EntryRange> requested, Semaphore permits)
      throws IOException {
    permits.acquireUninterruptibly();
    try {
      return upload(host, requested);
    } finally {
      permits.release();
    }
  }

  private UploadedWal upload(BackupHost host, List<EntryRange> requested) throws IOException {
    // All gaps are reported at once, so that their snapshots are repeated together.
    List<Integer> incomplete = new ArrayList<>();
    for (EntryRange range : requested) {
      if (!leaderOf(host, range).contains(range.afterIndex() + 1)) {
        incomplete.add(range.group());
      }
    }
    if (!incomplete.isEmpty()) {
      return new UploadedWal(List.of(), incomplete);
    }
    for (EntryRange range : requested) {
      int group = range.group();
      LeaderJournal leader = leaderOf(host, range);
      afterIndex = range.afterIndex();
      try {
        leader.read(range.afterIndex(), range.lastIndex(), entry -> add(group, entry));
      } catch (MissingEntryException e) {
        return new UploadedWal(List.of(), List.of(group));
      }
      endRange(group, range.lastIndex());
    }
    seal();
    flush();
    return new UploadedWal(uploaded, List.of());
  }

  private static LeaderJournal leaderOf(BackupHost host, EntryRange range) throws BackupException {
    return host.localLeader(range.group())
        .filter(journal -> journal.commitIndex() >= range.lastIndex())
        .orElseThrow(() -> BackupException.noLeader(range.group()));
  }

  private void add(int group, Entry entry) throws IOException {
    bytes.writeBytes(WalObject.encode(group, entry));
    if (bytes.size() >= OBJECT_BYTES) {
      endRange(group, entry.index());
      seal();
      if (sealed.size() == PARALLEL_UPLOADS) {
        flush();
      }
    }
  }

  private void endRange(int group, long lastIndex) {
    if (lastIndex > afterIndex) {
      ranges.add(new WalObject.Range(group, afterIndex, lastIndex, bytes.size() - rangeStartBytes));
      afterIndex = lastIndex;
      rangeStartBytes = bytes.size();
    }
  }

  private void seal() {
    if (!ranges.isEmpty()) {
      sealed.add(new SealedObject(Content.of(bytes.toByteArray()), List.copyOf(ranges)));
      bytes.reset();
      ranges.clear();
      rangeStartBytes = 0;
    }
  }

  private void flush() throws IOException {
    uploaded.addAll(
        ParallelIo.map(
            sealed,
            PARALLEL_UPLOADS,
            object ->
                new WalObject(
                    archive.upload(ObjectKeys.newWal(generation), object.content()),
                    object.ranges())));
    sealed.clear();
  }
}
