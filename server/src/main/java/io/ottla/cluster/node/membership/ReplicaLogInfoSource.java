package io.ottla.cluster.node.membership;

import com.fasterxml.jackson.annotation.JacksonInject;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import com.fasterxml.jackson.annotation.OptBoolean;
import io.ottla.platform.json.JsonMappers;
import io.ottla.state.partition.LogOffsets;
import io.ottla.state.partition.PartitionReader.LogInfo;
import io.ottla.storage.log.RemoteExtent;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/** Provides the offset ranges and sizes of local partition replicas to other nodes. Thread-safe. */
@FunctionalInterface
public interface ReplicaLogInfoSource {
  /**
   * Offset range and size of one partition replica.
   *
   * @param directory the partition directory, relative to the broker directory
   * @param remoteBytes see {@link RemoteExtent#sizeBytes}
   * @param remoteEndOffset see {@link RemoteExtent#endOffset}
   * @param idBytes see {@link LogInfo}. It is 0 at feature level 1, and then omitted
   */
  record ReplicaLogInfo(
      UUID topicId,
      int partition,
      LogOffsets offsets,
      long sizeBytes,
      String directory,
      long remoteBytes,
      long remoteEndOffset,
      @JsonInclude(Include.NON_DEFAULT)
          @JacksonInject(value = JsonMappers.ZERO_IF_ABSENT, useInput = OptBoolean.TRUE)
          long idBytes) {
    /** Creates an instance from the offset range and size of a partition's log. */
    public static ReplicaLogInfo of(UUID topicId, int partition, LogInfo logInfo) {
      return new ReplicaLogInfo(
          topicId,
          partition,
          logInfo.offsets(),
          logInfo.sizeBytes(),
          logInfo.directory().toString(),
          logInfo.remote().sizeBytes(),
          logInfo.remote().endOffset(),
          logInfo.idBytes());
    }

    /** Converts this back to the offset range and size of a log. */
    public LogInfo logInfo() {
      return new LogInfo(
          offsets,
          sizeBytes,
          Path.of(directory),
          new RemoteExtent(remoteBytes, remoteEndOffset),
          idBytes);
    }
  }

  /**
   * Returns the offset ranges and sizes of a cluster's partition replicas on this node.
   *
   * @param topicId the topic to include, or empty for all topics
   */
  List<ReplicaLogInfo> localLogInfos(UUID clusterId, Optional<UUID> topicId);
}
