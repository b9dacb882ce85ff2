package io.ottla.replication.replica;

import java.util.List;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.storage.FileInfo;
import org.apache.ratis.statemachine.SnapshotInfo;

/** A checkpoint in the form of Ratis' snapshots. Ratis never asks for its files. */
record Checkpointed(TermIndex at) implements SnapshotInfo {
  @Override
  public TermIndex getTermIndex() {
    return at;
  }

  @Override
  public List<FileInfo> getFiles() {
    return List.of();
  }
}
