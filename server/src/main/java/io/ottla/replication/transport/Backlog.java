package io.ottla.replication.transport;

import java.util.ArrayList;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.RaftLogIOException;
import org.jspecify.annotations.Nullable;

/** Reads the entries that a follower still needs from the leader's journal. Thread-safe. */
final class Backlog {
  private final LogAppender appender;

  Backlog(LogAppender appender) {
    this.appender = appender;
  }

  /**
   * Returns whether the given entry, or the term and index of its predecessor, is no longer
   * available.
   */
  boolean isPurged(long nextIndex) {
    return isPurged(nextIndex, appender.getPrevious(nextIndex));
  }

  boolean isPurged(long nextIndex, @Nullable TermIndex previous) {
    return nextIndex < appender.getRaftLog().getStartIndex()
        || (previous == null && nextIndex > RaftLog.LEAST_VALID_LOG_INDEX);
  }

  /**
   * Returns the index of the entry that precedes a request's entries, or -1 if the request has no
   * previous entry.
   */
  static long previousIndex(AppendEntriesRequestProto request) {
    return request.hasPreviousLog()
        ? request.getPreviousLog().getIndex()
        : RaftLog.INVALID_LOG_INDEX;
  }

  /** Returns as many entries as fit in one request, starting at the given index. */
  List<LogEntryProto> readBatch(long nextIndex) throws RaftLogIOException {
    RaftLog journal = appender.getRaftLog();
    List<LogEntryProto> entries = new ArrayList<>(2);
    long sizeBytes = 0;
    for (long index = nextIndex; index < journal.getNextIndex(); index++) {
      LogEntryProto entry = journal.get(index);
      if (entry == null) {
        break;
      }
      sizeBytes += entry.getSerializedSize();
      if (!entries.isEmpty() && sizeBytes > RaftSettings.MAX_ENTRY_BYTES) {
        break;
      }
      entries.add(entry);
    }
    return entries;
  }
}
