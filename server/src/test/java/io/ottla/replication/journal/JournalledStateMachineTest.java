package io.ottla.replication.journal;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.platform.disk.SystemDisk;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.server.storage.RaftStorageDirectory;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests which entry a replica reports as its last fsynced one while an append or a truncation is in
 * progress.
 */
class JournalledStateMachineTest {
  @TempDir Path brokerDirectory;

  /** The in-memory journal: the term of each entry, by index. */
  private final TreeMap<Long, Long> entries = new TreeMap<>();

  private long flushIndex;
  private final JournalledStateMachine state = new JournalledStateMachine(new SystemDisk()) {};

  @BeforeEach
  void fsyncTenEntries() throws Exception {
    Path current = Files.createDirectories(brokerDirectory.resolve("raft/group/current"));
    RaftStorageDirectory directory = proxy(RaftStorageDirectory.class, (_, _) -> current.toFile());
    RaftStorage storage = proxy(RaftStorage.class, (_, _) -> directory);
    RaftServer server = proxy(RaftServer.class, (_, _) -> RaftPeerId.valueOf("one"));
    state.initialize(server, RaftGroupId.randomId(), storage);
    appendEntries(2, 1, 10);
    flushIndex = 10;
    state.flush(10).get();
  }

  private interface CallHandler {
    Object handle(String methodName, Object[] arguments);
  }

  private static <T> T proxy(Class<T> type, CallHandler handler) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (_, method, arguments) -> handler.handle(method.getName(), arguments)));
  }

  private RaftLog fakeJournal() {
    return proxy(
        RaftLog.class,
        (methodName, arguments) ->
            switch (methodName) {
              case "getFlushIndex" -> flushIndex;
              case "getTermIndex" -> termIndexAt((Long) arguments[0]);
              case "getLastEntryTermIndex" -> termIndexAt(entries.lastKey());
              default -> throw new AssertionError(methodName);
            });
  }

  private TermIndex termIndexAt(long index) {
    return entries.containsKey(index) ? TermIndex.valueOf(entries.get(index), index) : null;
  }

  private void appendEntries(long term, long firstIndex, long lastIndex) {
    for (long index = firstIndex; index <= lastIndex; index++) {
      entries.put(index, term);
    }
  }

  @Test
  void reportsPreviousEntryIfFsyncedEntryIsNotYetInMemory() {
    flushIndex = 11;

    assertThat(state.findLastDurable(fakeJournal())).isEqualTo(TermIndex.valueOf(2, 10));
  }

  @Test
  void reportsRemainingEntriesBeforeTruncationIsSignaled() {
    entries.tailMap(8L, true).clear();

    assertThat(state.findLastDurable(fakeJournal())).isEqualTo(TermIndex.valueOf(2, 7));
  }

  @Test
  void entriesThatReplaceTruncatedOnesAreReportedOnlyAfterFsync() throws Exception {
    CompletableFuture<Void> truncation = state.truncate(8);
    entries.tailMap(8L, true).clear();
    appendEntries(3, 8, 12);
    assertThat(state.findLastDurable(fakeJournal())).isEqualTo(TermIndex.valueOf(2, 7));

    truncation.get();
    flushIndex = 7;
    assertThat(state.findLastDurable(fakeJournal())).isEqualTo(TermIndex.valueOf(2, 7));

    state.flush(12).get();
    flushIndex = 12;
    assertThat(state.findLastDurable(fakeJournal())).isEqualTo(TermIndex.valueOf(3, 12));
  }

  @Test
  void pendingSecondTruncationDoesNotHideEntriesFsyncedAfterFirst() throws Exception {
    state.truncate(4).get();
    entries.tailMap(4L, true).clear();
    flushIndex = 3;
    appendEntries(3, 4, 9);
    var _ = state.truncate(8);
    entries.tailMap(8L, true).clear();
    state.flush(7).get();
    flushIndex = 7;

    assertThat(state.findLastDurable(fakeJournal())).isEqualTo(TermIndex.valueOf(3, 7));
  }
}
