package org.apache.ratis.server.impl;

import java.io.IOException;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.storage.RaftStorageImpl;

/**
 * Writes {@code raft-meta.conf} after an election. Ottla needs no copy of a group's configuration,
 * which never changes, so a full disk must not make Ratis close the replica here. Stateless.
 */
final class ConfigurationFile {
  private ConfigurationFile() {}

  static void writeOrWarn(RaftStorageImpl storage, LogEntryProto configuration) {
    try {
      storage.writeRaftConfiguration(configuration);
    } catch (IOException e) {
      RaftServer.Division.LOG.warn("cannot write raft-meta.conf: storage={}", storage, e);
    }
  }
}
