package io.ottla.torture.matrix;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * One occurrence of a {@link BucketFault}, with the operator's response as the guides describe it.
 * A case calls either {@link #inject}, {@link #awaitTrueStatus} and {@link #recover}, or {@link
 * #prepareForLoss} and {@link #injectAndRestore}. Each method throws if the deployment does not
 * behave as documented. Not thread-safe.
 */
interface Incident extends AutoCloseable {
  /**
   * The parts of a case.
   *
   * @param directory the parent directory for other files of the case
   */
  record Context(
      Deployment deployment,
      S3Bucket bucket,
      Workload workload,
      Ledger ledger,
      Backups backups,
      Path directory) {}

  /** Returns the additional arguments with which all nodes start. */
  default List<String> serverArguments() {
    return List.of();
  }

  /** Injects the fault while the cluster runs. */
  void inject() throws IOException, InterruptedException;

  /** Waits until every node reports the fault. May be called repeatedly. */
  void awaitTrueStatus() throws IOException, InterruptedException;

  /** Takes the way out, after which the backup must work although the fault lasts. */
  void recover() throws IOException, InterruptedException;

  /** Takes the precautions without which this fault and the loss of all disks lose the cluster. */
  default void prepareForLoss() throws IOException, InterruptedException {}

  /**
   * Injects the fault into a deployment that has lost all disks, and restores the cluster. Its
   * backup must then work.
   *
   * @param last the restore point that has all acknowledged events
   */
  void injectAndRestore(Backups.RestorePoint last) throws IOException, InterruptedException;

  @Override
  default void close() {}
}
