package io.ottla.replication;

import io.ottla.platform.disk.SystemDisk;
import io.ottla.replication.api.FailureListener;
import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.api.ReplicatedState;
import io.ottla.replication.api.ReplicationSettings;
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
 * The engine's part of one replica, as a test wants it: the journal is a map in memory, and the
 * test says who leads. Thread-safe.
 */
public final class FakeDivision {
  /** The answer that stands for the interface's own method. */
  private static final Object DEFAULT = new Object();

  private final ClusterNetwork network;
  private final GroupSpec spec;
  private final int brokerId;

  /** The term of each entry, by index. */
  public final ConcurrentNavigableMap<Long, Long> journal = new ConcurrentSkipListMap<>();

  /** The commit index that this replica knows of each other member, by broker. */
  public final Map<Integer, Long> commitsOfOthers = new ConcurrentSkipListMap<>();

  public volatile long term = 1;
  public volatile long committed = -1;
  public volatile boolean alive = true;
  public volatile boolean leads;
  public volatile boolean ready;
  public volatile long[] matching;

  /** Answers the requests of a leader. */
  public volatile Function<AppendEntriesRequestProto, CompletableFuture<AppendEntriesReplyProto>>
      onAppend = _ -> new CompletableFuture<>();

  /** Answers the requests of a submitter. */
  public volatile Function<RaftClientRequest, CompletableFuture<RaftClientReply>> onSubmit =
      _ -> new CompletableFuture<>();

  /** Answers the requests of a candidate. */
  public volatile Function<RequestVoteRequestProto, RequestVoteReplyProto> onVote =
      _ -> RequestVoteReplyProto.getDefaultInstance();

  /** Answers the requests to stand for election. */
  public volatile Function<StartLeaderElectionRequestProto, StartLeaderElectionReplyProto> onStand =
      _ -> StartLeaderElectionReplyProto.getDefaultInstance();

  /** Answers the requests to hand leadership over. */
  public volatile Function<TransferLeadershipRequest, CompletableFuture<RaftClientReply>>
      onTransfer = _ -> new CompletableFuture<>();

  public final RaftServer server = proxy(this::ofServer, RaftServer.class);
  public final RaftServer.Division division =
      proxy(
          this::ofDivision,
          RaftServer.Division.class,
          RaftServerAsynchronousProtocol.class,
          RaftClientAsynchronousProtocol.class);
  private final RaftLog log = proxy(this::ofLog, RaftLog.class);
  private final DivisionInfo info = proxy(this::ofInfo, DivisionInfo.class);
  private volatile GroupReplica replica;

  /** Answers a call by its method's name. */
  @FunctionalInterface
  public interface Answers {
    Object to(String name, Object[] arguments) throws Exception;
  }

  public FakeDivision(ClusterNetwork network, GroupSpec spec, int brokerId) {
    this.network = network;
    this.spec = spec;
    this.brokerId = brokerId;
  }

  /** Makes the replica of a broker in this directory, which has its place in the engine already. */
  public GroupReplica replica(Path broker, ReplicatedState state, FailureListener onFailed)
      throws IOException {
    replica =
        new GroupReplica(
            brokerId,
            spec,
            new SystemDisk(),
            state,
            network.ledGroup(spec.number()),
            InstantSource.system(),
            onFailed);
    RaftStorageDirectory directory =
        proxy((_, _) -> broker.resolve("raft/group/current").toFile(), RaftStorageDirectory.class);
    replica.initialize(server, groupId(), proxy((_, _) -> directory, RaftStorage.class));
    return replica;
  }

  public RaftGroupId groupId() {
    return RaftGroupId.valueOf(spec.id());
  }

  /** Appends entries of the current term. */
  public void append(int count) {
    for (int i = 0; i < count; i++) {
      journal.put(next(), term);
    }
  }

  /** Lets the replica apply an entry of the current term. */
  public CompletableFuture<Message> apply(long index) {
    ByteString data = new Envelope(term, -1, 0, 0, ByteString.EMPTY).toBytes();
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

  private long next() {
    return journal.isEmpty() ? 0 : journal.lastKey() + 1;
  }

  /** Makes an object whose methods the answers define. */
  @SuppressWarnings("ReferenceEquality") // a fake equals only itself
  public static <T> T proxy(Answers answers, Class<T> type, Class<?>... more) {
    List<Class<?>> types = new ArrayList<>(List.of(more));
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
              Object answer = answers.to(method.getName(), arguments);
              if (answer == DEFAULT && !method.isDefault()) {
                throw new AssertionError("unexpected: " + method);
              }
              return answer == DEFAULT
                  ? InvocationHandler.invokeDefault(self, method, arguments)
                  : answer;
            }));
  }

  private Object ofServer(String name, Object[] arguments) {
    return switch (name) {
      case "getId" -> network.peerId(brokerId);
      case "getDivision" -> division;
      case "getProperties" -> RaftSettings.properties(ReplicationSettings.forTests(), Path.of(""));
      case "requestVote" -> onVote.apply((RequestVoteRequestProto) arguments[0]);
      case "startLeaderElection" -> onStand.apply((StartLeaderElectionRequestProto) arguments[0]);
      case "transferLeadershipAsync" -> onTransfer.apply((TransferLeadershipRequest) arguments[0]);
      default -> DEFAULT;
    };
  }

  private Object ofDivision(String name, Object[] arguments) {
    return switch (name) {
      case "getMemberId" -> RaftGroupMemberId.valueOf(network.peerId(brokerId), groupId());
      case "getGroup" -> network.raftGroup(spec);
      case "getInfo" -> info;
      case "getRaftLog" -> log;
      case "getStateMachine" -> replica;
      case "getRaftServer" -> server;
      case "getCommitInfos" -> commits();
      case "appendEntriesAsync" -> onAppend.apply((AppendEntriesRequestProto) arguments[0]);
      case "submitClientRequestAsync" -> onSubmit.apply((RaftClientRequest) arguments[0]);
      default -> DEFAULT;
    };
  }

  private List<CommitInfoProto> commits() {
    List<CommitInfoProto> commits = new ArrayList<>();
    commits.add(commit(network.peerId(brokerId), committed));
    commitsOfOthers.forEach((id, index) -> commits.add(commit(network.peerId(id), index)));
    return commits;
  }

  private static CommitInfoProto commit(RaftPeerId id, long index) {
    return CommitInfoProto.newBuilder()
        .setServer(RaftPeerProto.newBuilder().setId(id.toByteString()))
        .setCommitIndex(index)
        .build();
  }

  private Object ofInfo(String name, Object[] arguments) {
    return switch (name) {
      case "getCurrentRole" -> leads ? RaftPeerRole.LEADER : RaftPeerRole.FOLLOWER;
      case "isLeaderReady" -> leads && ready;
      case "getLifeCycleState" -> alive ? LifeCycle.State.RUNNING : LifeCycle.State.CLOSED;
      case "getCurrentTerm" -> term;
      case "getFollowerMatchIndices" -> leads ? matching : null;
      default -> DEFAULT;
    };
  }

  private Object ofLog(String name, Object[] arguments) {
    return switch (name) {
      case "isOpened" -> alive;
      case "getTermIndex" -> entry((Long) arguments[0]);
      case "get" -> proto((Long) arguments[0]);
      case "getStartIndex" -> journal.isEmpty() ? 0L : journal.firstKey();
      case "getLastEntryTermIndex" -> journal.isEmpty() ? null : entry(journal.lastKey());
      case "getFlushIndex" -> next() - 1;
      case "getLastCommittedIndex" -> committed;
      case "purge" -> {
        journal.headMap((Long) arguments[0], true).clear();
        yield CompletableFuture.completedFuture((Long) arguments[0]);
      }
      default -> DEFAULT;
    };
  }

  private TermIndex entry(long index) {
    Long found = journal.get(index);
    return found == null ? null : TermIndex.valueOf(found, index);
  }

  private LogEntryProto proto(long index) {
    Long found = journal.get(index);
    return found == null ? null : LogEntryProto.newBuilder().setTerm(found).setIndex(index).build();
  }
}
