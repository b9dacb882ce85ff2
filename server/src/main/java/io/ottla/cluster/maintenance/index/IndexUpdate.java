package io.ottla.cluster.maintenance.index;

import io.ottla.cluster.api.TieredTopics;
import io.ottla.state.partition.PartitionReader.CorruptOffsets;
import io.ottla.state.partition.PartitionReader.LogInfo;
import io.ottla.storage.index.IndexDirectory;
import io.ottla.storage.index.IndexFile.Header;
import io.ottla.storage.index.IndexFile.LogVersion;
import io.ottla.storage.index.SipHash;
import io.ottla.storage.record.CorruptBatchException;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.BooleanSupplier;

/**
 * Brings one index up to date with its log: deletes the files that are obsolete, and then fills the
 * gaps in offset order. Single-use and not thread-safe.
 *
 * <p>Invariant: the version in a file's header was taken before any of its records were read, and
 * before the files that were merged into it were validated.
 */
final class IndexUpdate {
  /** Fewer offsets at the end of a log are not worth a file, nor a lookup. */
  static final int MIN_OFFSETS = 64;

  /** Means that no reader has asked for offsets that the index does not cover. */
  static final long NOT_REQUESTED = Long.MAX_VALUE;

  private static final SecureRandom RANDOM = new SecureRandom();

  private final IndexedLog log;
  private final IndexDirectory directory;
  private final LogVersion version;

  /** The files before {@link #nextOffset}, in offset order. */
  private final List<Header> preceding = new ArrayList<>();

  private List<Header> following = List.of();
  private long nextOffset;

  /** Makes a change to the files, unless they must no longer be changed. */
  @FunctionalInterface
  interface WriteGuard {
    void run(FileChange change) throws IOException;
  }

  @FunctionalInterface
  interface FileChange {
    void apply() throws IOException;
  }

  /**
   * Creates an update for the log as it is now.
   *
   * @param version the current version of the log
   * @param requestedOffset the lowest offset to cover. An index also keeps covering everything from
   *     its first file on
   */
  IndexUpdate(IndexedLog log, IndexDirectory directory, LogVersion version, long requestedOffset) {
    this.log = log;
    this.directory = directory;
    this.version = version;
    this.nextOffset = requestedOffset;
  }

  /**
   * Deletes the files that belong to another history, cover only deleted offsets, or may have the
   * hashes of erased keys. Deletes all files if more than half of what they cover has left the log,
   * as in a compaction.
   *
   * @param erasureDeferralMs the age up to which a file outlives an erasure, so that a series of
   *     erasures does not rebuild it each time
   */
  void deleteObsolete(long erasureDeferralMs) throws IOException {
    LogInfo info =
        log.reader()
            .logInfo(log.topicId(), log.partition())
            .orElseThrow(() -> new IOException("the replica does not have the partition"));
    long startOffset = info.offsets().logStartOffset();
    following =
        directory.retainIf(file -> {
          nextOffset = Math.min(nextOffset, file.baseOffset());
          return file.nextOffset() > startOffset
              && log.descendsFrom(file.version())
              && (file.version().erasureCount() == version.erasureCount()
                  || version.timeMs() - file.version().timeMs() < erasureDeferralMs);
        });
    if (following.stream().mapToLong(Header::logBytes).sum() > 2 * info.sizeBytes()) {
      following = directory.retainIf(_ -> false);
    }
    nextOffset = Math.max(nextOffset, startOffset);
  }

  /**
   * Indexes the offsets that no file covers. Those that are corrupt or in an unavailable bucket
   * remain gaps. Must follow {@link #deleteObsolete}.
   *
   * @param isTimeOver ends the update early, but not before it has advanced
   */
  void fillGaps(BooleanSupplier isTimeOver, WriteGuard guard) throws IOException {
    while (remainingFrom().isPresent()) {
      if (!following.isEmpty() && following.getFirst().baseOffset() <= nextOffset) {
        preceding.add(following.removeFirst());
        nextOffset = Math.max(nextOffset, preceding.getLast().nextOffset());
        continue;
      }
      buildFile(isTimeOver, guard);
      if (isTimeOver.getAsBoolean()) {
        return;
      }
    }
  }

  /** Returns the offset at which another update must continue, or empty if this one is complete. */
  OptionalLong remainingFrom() {
    return !following.isEmpty() || version.endOffset() - nextOffset >= MIN_OFFSETS
        ? OptionalLong.of(nextOffset)
        : OptionalLong.empty();
  }

  private void buildFile(BooleanSupplier isTimeOver, WriteGuard guard) throws IOException {
    long endOffset = following.isEmpty() ? version.endOffset() : following.getFirst().baseOffset();
    SipHash function =
        preceding.isEmpty()
            ? new SipHash(RANDOM.nextLong(), RANDOM.nextLong())
            : preceding.getLast().function();
    var builder = new FileBuilder(log, nextOffset, endOffset, function);
    long readableOffset = 0;
    try {
      builder.read(isTimeOver);
    } catch (IOException e) {
      readableOffset = endOfUnreadable(builder.nextOffset(), e);
    }
    if (builder.nextOffset() > nextOffset) {
      guard.run(() ->
          directory.add(
              preceding, builder.entries(), builder.nextOffset(), builder.logBytes(), version));
    }
    nextOffset = Math.max(builder.nextOffset(), readableOffset);
  }

  /** Returns the first offset after a failed read that is worth trying, or throws the failure. */
  private long endOfUnreadable(long offset, IOException failure) throws IOException {
    long endOffset = log.offsets().logStartOffset();
    if (failure instanceof CorruptBatchException) {
      endOffset =
          log.reader()
              .corruptRangeAt(log.topicId(), log.partition(), offset)
              .map(CorruptOffsets::endOffset)
              .orElse(offset + 1);
    } else if (TieredTopics.bucketErrorOf(failure).isPresent()) {
      endOffset = log.reader().remoteEndOffset(log.topicId(), log.partition());
    }
    if (endOffset <= offset) {
      throw failure;
    }
    return endOffset;
  }

  /** Returns the total size of the files. */
  long sizeBytes() {
    return preceding.stream().mapToLong(Header::sizeBytes).sum()
        + following.stream().mapToLong(Header::sizeBytes).sum();
  }
}
