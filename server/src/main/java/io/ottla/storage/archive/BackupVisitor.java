package io.ottla.storage.archive;

import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * Receives the content of a backup as it is read. Methods are called on the reading thread, in
 * declaration order. The backup is known to be intact only once {@link BackupReader#read} returns.
 */
public interface BackupVisitor {
  /** Discards all content, for callers that only verify a backup. */
  BackupVisitor DISCARD =
      new BackupVisitor() {
        @Override
        public void onHeader(BackupHeader header) {}

        @Override
        public void onBatches(int topicIndex, int partition, ByteBuffer batches) {}

        @Override
        public void onGroup(GroupCommits commits) {}
      };

  /** Receives the backup header. */
  void onHeader(BackupHeader header) throws IOException;

  /**
   * Receives the next batches of a partition.
   *
   * @param topicIndex the index of the topic in the header
   * @param batches complete, contiguous batches with verified checksums. The visitor takes
   *     ownership of the buffer
   */
  void onBatches(int topicIndex, int partition, ByteBuffer batches) throws IOException;

  /**
   * Receives the next chunk of the event ids in a partition's deduplication window. Only a restore
   * needs them.
   */
  default void onIds(int topicIndex, int partition, ByteBuffer ids) throws IOException {}

  /** Receives committed offsets of a consumer group. A large group may span several calls. */
  void onGroup(GroupCommits commits) throws IOException;
}
