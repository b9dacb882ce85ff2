package io.ottla.replication;

import io.ottla.platform.disk.SystemDisk;
import io.ottla.platform.time.GuardedClock;
import io.ottla.replication.api.FailureListener;
import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.api.ReplicatedState;
import io.ottla.replication.api.TestReplicationSettings;
import io.ottla.replication.journal.Envelope;
import io.ottla.replication.replica.GroupReplica;
import io.ottla.replication.transport.ClusterNetwork;
import io.ottla.replication.transport.RaftSettings;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentNavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Function;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.CommitInfoProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionReplyProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientAsynchronousProtocol;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftGroupMemberId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.TransferLeadershipRequest;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.RaftServerAsynchronousProtocol;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.server.storage.RaftStorageDirectory;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.util.LifeCycle;

/**
 * A fake Ratis division, which is the Raft state of one replica. The journal is an in-memory map,
 * and the test sets the role and the term. Thread-safe.
 */
public final class FakeDivision {
  /** Sentinel that a handler returns to delegate to the interface's default method. */
  private static final Object CALL_DEFAULT_METHOD = new Object();

  private final ClusterNetwork network;
  private final GroupSpec spec;
  private final int brokerId;

  /** The term of each entry, by index. */
  public final ConcurrentNavigableMap<Long, Long> journal = new ConcurrentSkipListMap<>();

  /** The commit indexes of the other members as last reported to this replica, by broker id. */
  public final Map<Integer, Long> peerCommitIndexes = new ConcurrentSkipListMap<>();

  /** The state machine data of every entry that is read from the journal, or null for none. */
  public volatile ByteString entryData;

  public volatile long term = 1;
  public volatile long commitIndex = -1;
  public volatile boolean alive = true;
  public volatile boolean isLeader;
  public volatile boolean isLeaderReady;
  public volatile long[] followerMatchIndexes;

  /** Handles AppendEntries requests. */
  public volatile Function<AppendEntriesRequestProto, CompletableFuture<AppendEntriesReplyProto>>
      onAppend = _ -> new CompletableFuture<>();

  /** Handles client requests. */
  public volatile Function<RaftClientRequest, CompletableFuture<RaftClientReply>> onSubmit =
      _ -> new CompletableFuture<>();

  /** Handles RequestVote requests. */
  public volatile Function<RequestVoteRequestProto, RequestVoteReplyProto> onVote =
      _ -> RequestVoteReplyProto.getDefaultInstance();

  /** Handles requests to start an election. */
  public volatile Function<StartLeaderElectionRequestProto, StartLeaderElectionReplyProto>
      onStartElection = _ -> StartLeaderElectionReplyProto.getDefaultInstance();

  /** Handles leadership transfer requests. */
  public volatile Function<TransferLeadershipRequest, CompletableFuture<RaftClientReply>>
      onTransfer = _ -> new CompletableFuture<>();

  public final RaftServer server = proxy(this::handleServerCall, RaftServer.class);
  public final RaftServer.Division division =
      proxy(
          this::handleDivisionCall,
          RaftServer.Division.class,
          RaftServerAsynchronousProtocol.class,
          RaftClientAsynchronousProtocol.class);
  private final RaftLog log = proxy(this::handleLogCall, RaftLog.class);
  private final DivisionInfo info = proxy(this::handleInfoCall, DivisionInfo.class);
  private volatile GroupReplica replica;

  /** Handles the method calls of a proxy. */
  @FunctionalInterface
  public interface CallHandler {
    Object handle(String methodName, Object[] arguments) throws Exception;
  }

  public FakeDivision(ClusterNetwork network, GroupSpec spec, int brokerId) {
    this.network = network;
    this.spec = spec;
    this.brokerId = brokerId;
  }

  /** Creates a replica in the given broker directory and initializes it with this division. */
  public GroupReplica createReplica(
      Path brokerDirectory, ReplicatedState state, FailureListener failureListener)
      throws IOException {
    replica =
        new GroupReplica(
            brokerId,
            spec,
            new SystemDisk(),
            state,
            network.localGroup(spec.number()),
            GuardedClock.withoutHistory(InstantSource.system()),
            failureListener);
    RaftStorageDirectory directory =
        proxy(
            (_, _) -> brokerDirectory.resolve("raft/group/current").toFile(),
            RaftStorageDirectory.class);
    replica.initialize(server, groupId(), proxy((_, _) -> directory, RaftStorage.class));
    return replica;
  }

  public RaftGroupId groupId() {
    return RaftGroupId.valueOf(spec.id());
  }

  /** Appends entries of the current term. */
  public void append(int count) {
    for (int i = 0; i < count; i++) {
      journal.put(nextIndex(), term);
    }
  }

  /** Applies an empty entry of the current term to the replica, at the given index. */
  public CompletableFuture<Message> apply(long index) {
    return apply(index, ByteString.EMPTY);
  }

  /** Applies an entry of the current term to the replica, at the given index. */
  public CompletableFuture<Message> apply(long index, ByteString payload) {
    ByteString data = new Envelope(term, -1, 0, 0, 0, payload).toBytes();
    return replica.applyTransaction(
        TransactionContext.newBuilder()
            .setServerRole(RaftPeerRole.FOLLOWER)
            .setStateMachine(replica)
            .setLogEntry(
                LogEntryProto.newBuilder()
                    .setTerm(term)
                    .setIndex(index)
                    .setStateMachineLogEntry(
                        StateMachineLogEntryProto.newBuilder().setLogData(data))
                    .build())
            .build());
  }

  private long nextIndex() {
    return journal.isEmpty() ? 0 : journal.lastKey() + 1;
  }

  /** Creates a proxy that implements the given interfaces by delegating to the handler. */
  @SuppressWarnings("ReferenceEquality") // proxies are compared by identity
  public static <T> T proxy(CallHandler handler, Class<T> type, Class<?>... additionalTypes) {
    List<Class<?>> types = new ArrayList<>(List.of(additionalTypes));
    types.add(type);
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            types.toArray(Class<?>[]::new),
            (self, method, arguments) -> {
              if (method.getDeclaringClass() == Object.class) {
                return switch (method.getName()) {
                  case "equals" -> self == arguments[0];
                  case "hashCode" -> System.identityHashCode(self);
                  default -> "fake " + type.getSimpleName();
                };
              }
              Object result = handler.handle(method.getName(), arguments);
              if (result == CALL_DEFAULT_METHOD && !method.isDefault()) {
                throw new AssertionError("unexpected call: " + method);
              }
              return result == CALL_DEFAULT_METHOD
                  ? InvocationHandler.invokeDefault(self, method, arguments)
                  : result;
            }));
  }

  private Object handleServerCall(String methodName, Object[] arguments) {
    return switch (methodName) {
      case "getId" -> network.peerId(brokerId);
      case "getDivision" -> division;
      case "getProperties" ->
          RaftSettings.properties(TestReplicationSettings.create(), Path.of(""));
      case "requestVote" -> onVote.apply((RequestVoteRequestProto) arguments[0]);
      case "startLeaderElection" ->
          onStartElection.apply((StartLeaderElectionRequestProto) arguments[0]);
      case "transferLeadershipAsync" -> onTransfer.apply((TransferLeadershipRequest) arguments[0]);
      default -> CALL_DEFAULT_METHOD;
    };
  }

  private Object handleDivisionCall(String methodName, Object[] arguments) {
    return switch (methodName) {
      case "getMemberId" -> RaftGroupMemberId.valueOf(network.peerId(brokerId), groupId());
      case "getGroup" -> network.raftGroup(spec);
      case "getInfo" -> info;
      case "getRaftLog" -> log;
      case "getStateMachine" -> replica;
      case "getRaftServer" -> server;
      case "getCommitInfos" -> commitInfos();
      case "appendEntriesAsync" -> onAppend.apply((AppendEntriesRequestProto) arguments[0]);
      case "submitClientRequestAsync" -> onSubmit.apply((RaftClientRequest) arguments[0]);
      default -> CALL_DEFAULT_METHOD;
    };
  }

  private List<CommitInfoProto> commitInfos() {
    List<CommitInfoProto> commitInfos = new ArrayList<>();
    commitInfos.add(commitInfo(network.peerId(brokerId), commitIndex));
    peerCommitIndexes.forEach(
        (id, index) -> commitInfos.add(commitInfo(network.peerId(id), index)));
    return commitInfos;
  }

  private static CommitInfoProto commitInfo(RaftPeerId id, long index) {
    return CommitInfoProto.newBuilder()
        .setServer(RaftPeerProto.newBuilder().setId(id.toByteString()))
        .setCommitIndex(index)
        .build();
  }

  private Object handleInfoCall(String methodName, Object[] arguments) {
    return switch (methodName) {
      case "getCurrentRole" -> isLeader ? RaftPeerRole.LEADER : RaftPeerRole.FOLLOWER;
      case "isLeaderReady" -> isLeader && isLeaderReady;
      case "getLifeCycleState" -> alive ? LifeCycle.State.RUNNING : LifeCycle.State.CLOSED;
      case "getCurrentTerm" -> term;
      case "getFollowerMatchIndices" -> isLeader ? followerMatchIndexes : null;
      default -> CALL_DEFAULT_METHOD;
    };
  }

  private Object handleLogCall(String methodName, Object[] arguments) {
    return switch (methodName) {
      case "isOpened" -> alive;
      case "getTermIndex" -> termIndexAt((Long) arguments[0]);
      case "get" -> entryAt((Long) arguments[0]);
      case "getStartIndex" -> journal.isEmpty() ? 0L : journal.firstKey();
      case "getLastEntryTermIndex" -> journal.isEmpty() ? null : termIndexAt(journal.lastKey());
      case "getFlushIndex" -> nextIndex() - 1;
      case "getLastCommittedIndex" -> commitIndex;
      case "purge" -> {
        journal.headMap((Long) arguments[0], true).clear();
        yield CompletableFuture.completedFuture((Long) arguments[0]);
      }
      default -> CALL_DEFAULT_METHOD;
    };
  }

  private TermIndex termIndexAt(long index) {
    Long entryTerm = journal.get(index);
    return entryTerm == null ? null : TermIndex.valueOf(entryTerm, index);
  }

  private LogEntryProto entryAt(long index) {
    Long entryTerm = journal.get(index);
    if (entryTerm == null) {
      return null;
    }
    var entry = LogEntryProto.newBuilder().setTerm(entryTerm).setIndex(index);
    if (entryData != null) {
      entry.setStateMachineLogEntry(StateMachineLogEntryProto.newBuilder().setLogData(entryData));
    }
    return entry.build();
  }
}
