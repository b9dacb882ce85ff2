package io.ottla.replication.journal;

import io.ottla.platform.concurrent.ParallelIo;
import io.ottla.platform.disk.Disk;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.OptionalLong;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedInputStream;

/**
 * Reads committed entries from the journal of a running replica. Closed segments are read from
 * their files one at a time, because Ratis would keep each one that it loads on the heap until the
 * next segment is closed. Thread-safe.
 */
public final class JournalReader {
  private final Disk disk;
  private final Path directory;
  private final RaftLog journal;

  public JournalReader(Disk disk, Path directory, RaftLog journal) {
    this.disk = disk;
    this.directory = directory;
    this.journal = journal;
  }

  /**
   * Reads the entries from {@code firstIndex} to {@code lastIndex}, inclusive.
   *
   * @return the index of the first entry that is purged or corrupt, or empty if all were read
   */
  public OptionalLong read(
      long firstIndex, long lastIndex, ParallelIo.IoConsumer<LogEntryProto> consumer)
      throws IOException {
    long nextIndex = firstIndex;
    for (JournalFile segment : JournalFile.listClosed(disk, directory)) {
      long endIndex = Math.min(lastIndex, segment.lastIndex());
      if (segment.firstIndex() <= nextIndex && nextIndex <= endIndex) {
        nextIndex = readSegment(segment, nextIndex, endIndex, consumer);
        if (nextIndex <= endIndex) {
          return OptionalLong.of(nextIndex);
        }
      }
    }
    for (; nextIndex <= lastIndex; nextIndex++) {
      LogEntryProto entry = journal.get(nextIndex);
      if (entry == null) {
        return OptionalLong.of(nextIndex);
      }
      consumer.accept(entry);
    }
    return OptionalLong.empty();
  }

  /** Returns the index of the first entry that was not passed to the consumer. */
  private long readSegment(
      JournalFile segment,
      long firstIndex,
      long lastIndex,
      ParallelIo.IoConsumer<LogEntryProto> consumer)
      throws IOException {
    byte[] bytes;
    try {
      bytes = disk.readAll(segment.path());
    } catch (NoSuchFileException e) {
      return firstIndex;
    }
    int position = Entries.MAGIC.length;
    for (long index = segment.firstIndex(); index <= lastIndex; index++) {
      Optional<Entries.EntryHeader> header =
          Entries.readIntact(bytes, position, Entries.EntryFilter.index(index));
      if (header.isEmpty()) {
        return Math.max(index, firstIndex);
      }
      int nextPosition = header.get().nextPosition();
      if (index >= firstIndex) {
        CodedInputStream in =
            CodedInputStream.newInstance(bytes, position, nextPosition - position);
        in.pushLimit(in.readRawVarint32());
        consumer.accept(LogEntryProto.parseFrom(in));
      }
      position = nextPosition;
    }
    return lastIndex + 1;
  }

  /** Returns the total size of the closed segments that have entries after an index. */
  public long closedBytesAfter(long index) throws IOException {
    long sizeBytes = 0;
    for (JournalFile segment : JournalFile.listClosed(disk, directory)) {
      sizeBytes += segment.lastIndex() > index ? sizeUnlessPurged(segment) : 0;
    }
    return sizeBytes;
  }

  private long sizeUnlessPurged(JournalFile segment) throws IOException {
    try {
      return disk.sizeBytes(segment.path());
    } catch (NoSuchFileException e) {
      return 0;
    }
  }
}
