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

/** The entries of a leader's journal that a follower still needs. Thread-safe. */
final class Backlog {
  private final LogAppender appender;

  Backlog(LogAppender appender) {
    this.appender = appender;
  }

  /**
   * Returns whether the leader cannot send this entry any more, or cannot say which entry comes
   * before it.
   */
  boolean isPurged(long next) {
    return isPurged(next, appender.getPrevious(next));
  }

  boolean isPurged(long next, @Nullable TermIndex previous) {
    return next < appender.getRaftLog().getStartIndex()
        || (previous == null && next > RaftLog.LEAST_VALID_LOG_INDEX);
  }

  /** Returns the index of the entry before those of a request; -1 if the request names none. */
  static long previousIndex(AppendEntriesRequestProto request) {
    return request.hasPreviousLog()
        ? request.getPreviousLog().getIndex()
        : RaftLog.INVALID_LOG_INDEX;
  }

  /** Returns the entries for one request, the first of them at this index. */
  List<LogEntryProto> from(long next) throws RaftLogIOException {
    RaftLog journal = appender.getRaftLog();
    List<LogEntryProto> entries = new ArrayList<>(2);
    long sizeBytes = 0;
    for (long index = next; index < journal.getNextIndex(); index++) {
      LogEntryProto entry = journal.get(index);
      if (entry == null) {
        break;
      }
      sizeBytes += entry.getSerializedSize();
      if (!entries.isEmpty() && sizeBytes > RaftSettings.ENTRY_LIMIT_BYTES) {
        break;
      }
      entries.add(entry);
    }
    return entries;
  }
}
