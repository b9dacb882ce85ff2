package io.ottla.storage.archive;

import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * Takes the content of a backup while it is read. Called by the reader's thread, in the order of
 * the methods. The backup is whole only when {@link BackupReader#read} returns.
 */
public interface BackupContent {
  /** Content that is checked and then dropped. */
  BackupContent CHECKED_ONLY =
      new BackupContent() {
        @Override
        public void heading(BackupHeader heading) {}

        @Override
        public void batches(int topic, int partition, ByteBuffer batches) {}

        @Override
        public void group(GroupCommits group) {}
      };

  /** Takes the heading. */
  void heading(BackupHeader heading) throws IOException;

  /**
   * Takes the next batches of a partition.
   *
   * @param topic the topic's index in the heading
   * @param batches whole batches with right checksums and without gaps. The bytes belong to the
   *     receiver
   */
  void batches(int topic, int partition, ByteBuffer batches) throws IOException;

  /** Takes the next piece of the ids that a partition remembers. Only a restore needs them. */
  default void ids(int topic, int partition, ByteBuffer ids) throws IOException {}

  /** Takes the commits of a group, or some of them. */
  void group(GroupCommits group) throws IOException;
}
