package org.apache.ratis.server.impl;

import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.storage.RaftStorageImpl;
import org.jspecify.annotations.Nullable;

/**
 * Replaces the reads and writes of {@code raft-meta.conf} and {@code raft-meta.bootstrap}. A
 * group's members never change, and Ottla passes them at each start. A corrupt copy or a full disk
 * would only stop the replica. Stateless.
 */
@SuppressWarnings("unused") // the parameters are those of the replaced calls
final class NoConfigurationFiles {
  private NoConfigurationFiles() {}

  static @Nullable RaftConfiguration read(RaftStorageImpl storage) {
    return null;
  }

  static void write(RaftStorageImpl storage, RaftConfiguration bootstrap) {}

  static void write(RaftStorageImpl storage, LogEntryProto configuration) {}
}
