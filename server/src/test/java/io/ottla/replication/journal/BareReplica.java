package io.ottla.replication.journal;

import static org.awaitility.Awaitility.await;

import io.ottla.platform.disk.SystemDisk;
import io.ottla.replication.api.TestReplicationSettings;
import io.ottla.replication.transport.RaftSettings;
import io.ottla.testkit.LoadPause;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Field;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.ratis.RaftConfigKeys;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcReplyProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.rpc.RpcFactory;
import org.apache.ratis.rpc.RpcType;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.RaftServerRpc;
import org.apache.ratis.server.ServerFactory;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLog;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.StateMachine;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.util.AwaitToRun;
import org.apache.ratis.util.ElectionPolicy;
import org.apache.ratis.util.ProtoUtils;
import org.apache.ratis.util.TimeDuration;

/**
 * A Ratis server with one replica and Ottla's settings, but none of its workarounds. The test acts
 * as the only other member of the group, and as the log appender for that member.
 */
final class BareReplica implements AutoCloseable {
  /** The JUnit resource to lock: all replicas name their threads alike, and tests look them up. */
  static final String THREAD_NAMES = "BareReplica thread names";

  static final RaftPeerId SELF = RaftPeerId.valueOf("self");
  static final RaftPeerId PEER = RaftPeerId.valueOf("peer");

  private static final RaftGroupId GROUP = RaftGroupId.randomId();
  private static final String PARAMETER = "replica";

  final RaftServer server;
  final RaftServer.Division division;
  final Path journal;

  /** The names of the methods that Ratis has called on the log appender. */
  final Set<String> appenderCalls = ConcurrentHashMap.newKeySet();

  /** What Ratis passed to the log appender, or null if the replica has never been the leader. */
  volatile LeaderState leaderState;

  volatile FollowerInfo follower;

  /** The number of times that the transport's {@link ElectionPolicy} has refused an election. */
  final AtomicInteger refusedElections = new AtomicInteger();

  /** The answer of that policy. */
  volatile boolean mayStartElection;

  /** How long the other member takes to grant a vote. */
  volatile Duration voteLatency = Duration.ZERO;

  BareReplica(Path directory, StateMachine stateMachine) throws IOException {
    this(directory, stateMachine, _ -> {});
  }

  /** Starts a follower that never times out. */
  BareReplica(Path directory, StateMachine stateMachine, Consumer<RaftProperties> overrides)
      throws IOException {
    RaftProperties properties =
        RaftSettings.properties(TestReplicationSettings.create(), directory);
    properties.set(RaftConfigKeys.Rpc.TYPE_KEY, StubRpcType.class.getName());
    RaftServerConfigKeys.Rpc.setTimeoutMin(properties, TimeDuration.ONE_DAY);
    RaftServerConfigKeys.Rpc.setTimeoutMax(properties, TimeDuration.ONE_DAY);
    RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMin(properties, TimeDuration.ONE_DAY);
    RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMax(properties, TimeDuration.ONE_DAY);
    RaftSettings.ignoreProcessPauses(properties);
    overrides.accept(properties);
    Parameters parameters = new Parameters();
    parameters.put(PARAMETER, this, BareReplica.class);
    List<RaftPeer> members =
        Stream.of(SELF, PEER).map(id -> RaftPeer.newBuilder().setId(id).build()).toList();
    journal = directory.resolve(GROUP.getUuid().toString()).resolve("current");
    server =
        RaftServer.newBuilder()
            .setServerId(SELF)
            .setGroup(RaftGroup.valueOf(GROUP, members))
            .setOption(RaftStorage.StartupOption.RECOVER)
            .setProperties(properties)
            .setParameters(parameters)
            .setStateMachine(stateMachine)
            .build();
    server.start();
    division = server.getDivision(GROUP);
  }

  /** Returns a heartbeat from the other member, without a previous entry or a commit. */
  static AppendEntriesRequestProto.Builder heartbeat(long term) {
    return AppendEntriesRequestProto.newBuilder()
        .setServerRequest(fromPeer())
        .setLeaderTerm(term)
        .setLeaderCommit(-1);
  }

  /** Sends one entry, which replaces any entries of an earlier term at and after its index. */
  CompletableFuture<AppendEntriesReplyProto> append(long term, long index) throws IOException {
    var request = heartbeat(term);
    if (index > 0) {
      request.setPreviousLog(division.getRaftLog().getTermIndex(index - 1).toProto());
    }
    ByteString data =
        new Envelope(term, -1, 0, 0, term, ByteString.copyFromUtf8("payload")).toBytes();
    request.addEntries(
        LogEntryProto.newBuilder()
            .setTerm(term)
            .setIndex(index)
            .setStateMachineLogEntry(
                StateMachineLogEntryProto.newBuilder()
                    .setClientId(ClientId.randomId().toByteString())
                    .setLogData(data)));
    return Divisions.append(division, request.build());
  }

  /** Returns whether the replica votes for the other member. */
  boolean grantsVote(long term) throws IOException {
    var request =
        RequestVoteRequestProto.newBuilder()
            .setServerRequest(fromPeer())
            .setCandidateTerm(term)
            .setCandidateLastEntry(TermIndex.valueOf(term, 0).toProto());
    return server.requestVote(request.build()).getServerReply().getSuccess();
  }

  /** Gives an empty replica one entry, and makes it the leader of term 2. */
  void elect() throws IOException {
    append(1, 0).join();
    server.startLeaderElection(
        StartLeaderElectionRequestProto.newBuilder()
            .setServerRequest(fromPeer())
            .setLeaderLastEntry(TermIndex.valueOf(1, 0).toProto())
            .build());
    await().until(() -> appenderCalls.contains("start"));
  }

  /** Returns the names of the segment files, in index order. */
  List<String> segments() {
    try {
      return JournalFile.list(new SystemDisk(), journal).stream().map(JournalFile::name).toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static RaftRpcRequestProto.Builder fromPeer() {
    return RaftRpcRequestProto.newBuilder()
        .setRequestorId(PEER.toByteString())
        .setReplyId(SELF.toByteString())
        .setRaftGroupId(ProtoUtils.toRaftGroupIdProtoBuilder(GROUP));
  }

  @Override
  public void close() throws IOException {
    stopCacheEviction();
    server.close();
  }

  /** Unpatched Ratis can deadlock if it closes the journal first; see {@link AwaitToRun}. */
  private void stopCacheEviction() {
    try {
      Field eviction = SegmentedRaftLog.class.getDeclaredField("cacheEviction");
      eviction.setAccessible(true);
      ((AwaitToRun) eviction.get(division.getRaftLog())).close();
    } catch (ReflectiveOperationException e) {
      throw new LinkageError("Ratis has changed", e);
    }
  }

  /** A transport in which the other member grants every vote. Ratis instantiates it by name. */
  static final class StubRpcType implements RpcType {
    @Override
    public String name() {
      return "STUB";
    }

    @Override
    public RpcFactory newFactory(Parameters parameters) {
      return new StubFactory(this, parameters.getNonNull(PARAMETER, BareReplica.class));
    }
  }

  private interface StubRpc extends RaftServerRpc, ElectionPolicy {}

  private record StubFactory(RpcType type, BareReplica replica) implements ServerFactory {
    @Override
    public RpcType getRpcType() {
      return type;
    }

    @Override
    public RaftServerRpc newRaftServerRpc(RaftServer server) {
      RequestVoteReplyProto vote =
          RequestVoteReplyProto.newBuilder()
              .setServerReply(
                  RaftRpcReplyProto.newBuilder().setReplyId(PEER.toByteString()).setSuccess(true))
              .build();
      return stub(
          StubRpc.class,
          (_, method, _) ->
              switch (method.getName()) {
                case "requestVote" -> {
                  LoadPause.pause(replica.voteLatency);
                  yield vote;
                }
                case "mayStartElection" -> {
                  boolean isAllowed = replica.mayStartElection;
                  if (!isAllowed) {
                    replica.refusedElections.incrementAndGet();
                  }
                  yield isAllowed;
                }
                default -> null;
              });
    }

    @Override
    public LogAppender newLogAppender(
        RaftServer.Division division, LeaderState leaderState, FollowerInfo follower) {
      replica.leaderState = leaderState;
      replica.follower = follower;
      return stub(
          LogAppender.class,
          (_, method, _) -> {
            replica.appenderCalls.add(method.getName());
            return switch (method.getName()) {
              case "getFollower" -> follower;
              case "getFollowerId" -> PEER;
              case "stopAsync" -> CompletableFuture.completedFuture(null);
              default -> null;
            };
          });
    }

    private static <T> T stub(Class<T> type, InvocationHandler handler) {
      return type.cast(
          Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
    }
  }
}
