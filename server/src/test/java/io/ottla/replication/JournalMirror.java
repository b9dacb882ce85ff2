package io.ottla.replication;

import static net.bytebuddy.matcher.ElementMatchers.named;
import static net.bytebuddy.matcher.ElementMatchers.takesArgument;
import static net.bytebuddy.matcher.ElementMatchers.takesArguments;

import io.ottla.platform.disk.Disk;
import io.ottla.platform.disk.Disk.OpenMode;
import io.ottla.platform.disk.DiskFile;
import io.ottla.platform.disk.SimulatedDisk;
import io.ottla.replication.replica.GroupReplica;
import io.ottla.replication.transport.LinkRpc;
import java.io.File;
import java.io.IOException;
import java.lang.instrument.Instrumentation;
import java.nio.channels.FileChannel;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import net.bytebuddy.agent.ByteBuddyAgent;
import net.bytebuddy.agent.builder.AgentBuilder;
import net.bytebuddy.asm.Advice;
import net.bytebuddy.description.method.MethodDescription;
import net.bytebuddy.dynamic.ClassFileLocator;
import net.bytebuddy.matcher.ElementMatcher;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLogIndex;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.util.ProtoUtils;

/**
 * Mirrors the file operations of Ratis to a simulated disk, and reports to a listener which entries
 * and votes the replicas treat as durable. Thread-safe.
 *
 * <p>Ratis accesses its files through {@code FileUtils}, which is instrumented with Byte Buddy once
 * per JVM. The only exception is {@code in_use.lock}, which is irrelevant after the process exits.
 */
public final class JournalMirror {
  private static final Map<Path, Mirror> MIRRORS = new ConcurrentHashMap<>();
  private static boolean instrumented;

  private JournalMirror() {}

  /** Receives the durability guarantees of replicas before any other component can rely on them. */
  public interface DurabilityListener {
    /**
     * Called when a replica considers its journal fsynced up to {@code index}, inclusive.
     *
     * @param journal the journal directory
     */
    void onFsync(Path journal, long index);

    /**
     * Called before a journal is truncated. Entries after {@code index} need no longer be durable.
     */
    void onTruncate(Path journal, long index);

    /** Called before a replica is removed, to be replaced by a copy of another replica. */
    void onReplace(Path journal);

    /** Called when a vote has been granted, including the candidate's vote for itself. */
    void onVote(String group, String voter, long term, String candidate);
  }

  private record Mirror(Disk simulatedDisk, DurabilityListener listener) {}

  /** Starts mirroring the file operations under {@code root} to {@code simulatedDisk}. */
  public static synchronized void register(
      Path root, SimulatedDisk simulatedDisk, DurabilityListener listener) {
    if (!instrumented) {
      instrument(ByteBuddyAgent.install());
      instrumented = true;
    }
    MIRRORS.put(root, new Mirror(simulatedDisk, listener));
  }

  /** Stops mirroring the file operations under {@code root}. */
  public static void unregister(Path root) {
    MIRRORS.remove(root);
  }

  private static void instrument(Instrumentation instrumentation) {
    String fileUtilsClass = "org.apache.ratis.util.FileUtils";
    String logWorkerClass = "org.apache.ratis.server.raftlog.segmented.SegmentedRaftLogWorker";
    installAdvice(
        instrumentation,
        fileUtilsClass,
        Map.of(
            OpenAdvice.class, named("newFileChannel").and(takesArgument(0, Path.class)),
            MoveAdvice.class, named("move").and(takesArgument(0, Path.class)),
            DeleteAdvice.class, named("delete").and(takesArguments(Path.class)),
            DeleteIfExistsAdvice.class, named("deleteIfExists").and(takesArguments(Path.class)),
            CreateDirectoriesAdvice.class,
                named("createDirectories").and(takesArguments(Path.class)),
            TruncateFileAdvice.class, named("truncateFile")));
    installAdvice(
        instrumentation,
        logWorkerClass,
        Map.of(
            FsyncAdvice.class, named("postUpdateFlushedIndex"),
            TruncateJournalAdvice.class, named("truncate").and(takesArguments(2))));
    installAdvice(
        instrumentation,
        LinkRpc.class.getName(),
        Map.of(RequestVoteAdvice.class, named("requestVote")));
    installAdvice(
        instrumentation,
        ReplicaServer.class.getName(),
        Map.of(RemoveReplicaAdvice.class, named("remove")));
  }

  private static void installAdvice(
      Instrumentation instrumentation,
      String className,
      Map<Class<?>, ElementMatcher<? super MethodDescription>> advices) {
    ClassFileLocator locator =
        ClassFileLocator.ForClassLoader.of(JournalMirror.class.getClassLoader());
    new AgentBuilder.Default()
        .disableClassFormatChanges()
        .with(AgentBuilder.RedefinitionStrategy.RETRANSFORMATION)
        .with(AgentBuilder.Listener.StreamWriting.toSystemOut().withErrorsOnly())
        .type(named(className))
        .transform((builder, type, loader, module, domain) -> {
          for (var advice : advices.entrySet()) {
            builder = builder.visit(Advice.to(advice.getKey(), locator).on(advice.getValue()));
          }
          return builder;
        })
        .installOn(instrumentation);
  }

  private static Mirror findMirror(Path path) {
    for (Map.Entry<Path, Mirror> entry : MIRRORS.entrySet()) {
      if (path.startsWith(entry.getKey())) {
        return entry.getValue();
      }
    }
    return null;
  }

  /**
   * Returns a channel that mirrors its writes, or {@code channel} itself if the file is opened
   * read-only or is not under a registered directory.
   */
  public static FileChannel afterOpen(Path path, OpenOption[] options, FileChannel channel)
      throws IOException {
    List<OpenOption> openOptions = List.of(options);
    Mirror mirror = findMirror(path);
    if (mirror == null || !openOptions.contains(StandardOpenOption.WRITE)) {
      return channel;
    }
    boolean exists = mirror.simulatedDisk.exists(path);
    DiskFile file = mirror.simulatedDisk.open(path, exists ? OpenMode.READ_WRITE : OpenMode.CREATE);
    if (exists
        && openOptions.contains(StandardOpenOption.TRUNCATE_EXISTING)
        && file.sizeBytes() > 0) {
      file.truncate(0);
    }
    return new MirroredChannel(channel, file);
  }

  /** Mirrors the renaming of a file. */
  public static void afterMove(Path from, Path to) throws IOException {
    Mirror mirror = findMirror(from);
    if (mirror != null) {
      mirror.simulatedDisk.rename(from, to);
    }
  }

  /** Mirrors the deletion of a file. */
  public static void afterDelete(Path path) throws IOException {
    Mirror mirror = findMirror(path);
    if (mirror != null) {
      mirror.simulatedDisk.delete(path);
    }
  }

  /** Mirrors the creation of a directory. */
  public static void afterCreateDirectories(Path path) throws IOException {
    Mirror mirror = findMirror(path);
    if (mirror != null) {
      mirror.simulatedDisk.createDirectories(path);
    }
  }

  /** Mirrors the truncation of a file. */
  public static void afterTruncateFile(Path path, long sizeBytes) throws IOException {
    Mirror mirror = findMirror(path);
    if (mirror != null) {
      try (DiskFile file = mirror.simulatedDisk.open(path, OpenMode.READ_WRITE)) {
        if (sizeBytes < file.sizeBytes()) {
          file.truncate(sizeBytes);
        }
      }
    }
  }

  /** Notifies the listener that the journal's flush index has advanced to {@code index}. */
  public static void afterFsync(RaftStorage storage, long index) {
    Path journal = storage.getStorageDir().getCurrentDir().toPath();
    Mirror mirror = findMirror(journal);
    if (mirror != null) {
      mirror.listener.onFsync(journal, index);
    }
  }

  /**
   * Notifies the listener that the entries at and after {@code fromIndex} are about to be
   * truncated.
   */
  public static void beforeTruncateJournal(RaftStorage storage, long fromIndex) {
    Path journal = storage.getStorageDir().getCurrentDir().toPath();
    Mirror mirror = findMirror(journal);
    if (mirror != null) {
      mirror.listener.onTruncate(journal, fromIndex - 1);
    }
  }

  /** Notifies the listener that a replica is about to be removed from its server. */
  public static void beforeRemoveReplica(BaseStateMachine replica) {
    RaftServer.Division division = ((GroupReplica) replica).division();
    Path journal = division.getRaftStorage().getStorageDir().getCurrentDir().toPath();
    Mirror mirror = findMirror(journal);
    if (mirror != null) {
      mirror.listener.onReplace(journal);
    }
  }

  /**
   * Notifies all listeners of a granted vote and of the candidate's own vote. Ignores pre-votes.
   */
  public static void afterRequestVote(
      RequestVoteRequestProto request, RequestVoteReplyProto reply) {
    if (request.getPreVote() || reply == null || !reply.getServerReply().getSuccess()) {
      return;
    }
    String group =
        ProtoUtils.toRaftGroupId(request.getServerRequest().getRaftGroupId()).getUuid().toString();
    String candidate = request.getServerRequest().getRequestorId().toStringUtf8();
    String voter = request.getServerRequest().getReplyId().toStringUtf8();
    for (Mirror mirror : MIRRORS.values()) {
      mirror.listener.onVote(group, voter, request.getCandidateTerm(), candidate);
      mirror.listener.onVote(group, candidate, request.getCandidateTerm(), candidate);
    }
  }

  static final class OpenAdvice {
    @Advice.OnMethodExit
    static void exit(
        @Advice.Argument(0) Path path,
        @Advice.Argument(1) OpenOption[] options,
        @Advice.Return(readOnly = false) FileChannel channel)
        throws IOException {
      channel = JournalMirror.afterOpen(path, options, channel);
    }
  }

  static final class MoveAdvice {
    @Advice.OnMethodExit
    static void exit(@Advice.Argument(0) Path from, @Advice.Argument(1) Path to)
        throws IOException {
      JournalMirror.afterMove(from, to);
    }
  }

  static final class DeleteAdvice {
    @Advice.OnMethodExit
    static void exit(@Advice.Argument(0) Path path) throws IOException {
      JournalMirror.afterDelete(path);
    }
  }

  static final class DeleteIfExistsAdvice {
    @Advice.OnMethodExit
    static void exit(@Advice.Argument(0) Path path) throws IOException {
      JournalMirror.afterDelete(path);
    }
  }

  static final class CreateDirectoriesAdvice {
    @Advice.OnMethodExit
    static void exit(@Advice.Argument(0) Path path) throws IOException {
      JournalMirror.afterCreateDirectories(path);
    }
  }

  static final class TruncateFileAdvice {
    @Advice.OnMethodExit
    static void exit(@Advice.Argument(0) File file, @Advice.Argument(1) long sizeBytes)
        throws IOException {
      JournalMirror.afterTruncateFile(file.toPath(), sizeBytes);
    }
  }

  static final class FsyncAdvice {
    @Advice.OnMethodEnter
    static void enter(
        @Advice.FieldValue("storage") RaftStorage storage,
        @Advice.FieldValue("flushIndex") RaftLogIndex flushIndex) {
      JournalMirror.afterFsync(storage, flushIndex.get());
    }
  }

  static final class TruncateJournalAdvice {
    @Advice.OnMethodEnter
    static void enter(
        @Advice.FieldValue("storage") RaftStorage storage, @Advice.Argument(1) long fromIndex) {
      JournalMirror.beforeTruncateJournal(storage, fromIndex);
    }
  }

  static final class RemoveReplicaAdvice {
    @Advice.OnMethodEnter
    static void enter(@Advice.Argument(0) BaseStateMachine replica) {
      JournalMirror.beforeRemoveReplica(replica);
    }
  }

  static final class RequestVoteAdvice {
    @Advice.OnMethodExit
    static void exit(
        @Advice.Argument(0) RequestVoteRequestProto request,
        @Advice.Return RequestVoteReplyProto reply) {
      JournalMirror.afterRequestVote(request, reply);
    }
  }
}
