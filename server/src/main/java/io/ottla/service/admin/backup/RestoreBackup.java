package io.ottla.service.admin.backup;

import io.ottla.cluster.runtime.Deployment;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.coordinator.GroupCoordinators;
import io.ottla.storage.archive.BackupManifest;
import io.ottla.storage.archive.BackupReader;
import io.ottla.storage.archive.DamagedBackupException;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Restores topics from a backup. They become visible all together, and only after the whole backup
 * was checked. One restore runs at a time. Thread-safe.
 */
public final class RestoreBackup {
  private final Deployment deployment;
  private final GroupCoordinators coordinators;
  private final AtomicBoolean running = new AtomicBoolean();

  public RestoreBackup(Deployment deployment, GroupCoordinators coordinators) {
    this.deployment = deployment;
    this.coordinators = coordinators;
  }

  /**
   * A request to restore a backup.
   *
   * @param cluster the cluster that gets the topics, which is created if it does not exist; by
   *     default the one in the backup
   * @param topics the names in the backup of the topics to restore; empty for all
   * @param as the new name of the topic, if only one is restored
   * @param commits whether the commits of consumer groups are restored; empty for the usual choice
   */
  public record RestoreRequest(
      Optional<String> cluster,
      List<String> topics,
      Optional<String> as,
      Optional<Boolean> commits) {
    public RestoreRequest {
      topics = List.copyOf(topics);
    }

    public RestoreRequest(Optional<String> cluster, List<String> topics, Optional<String> as) {
      this(cluster, topics, as, Optional.empty());
    }

    /** Groups do not read a copy under another name, so they would lag there for good. */
    boolean restoresCommits() {
      return commits.orElse(as.isEmpty());
    }
  }

  /**
   * The result of a restore.
   *
   * @param topics the names of the topics that are there now
   * @param groups the number of groups whose commits were restored
   * @param leftOut the topics in the backup that had been deleted while it was made
   * @param missingQueues the queues and webhooks that the topics of the backup had
   */
  public record Restored(
      String cluster,
      List<String> topics,
      long groups,
      List<String> leftOut,
      List<String> missingQueues) {}

  /**
   * Reads a backup to its end and restores it. After a refusal, no topic is visible. A cluster that
   * was created for the restore stays, without topics, so that the restore can be repeated.
   *
   * @throws IOException if {@code in} fails. Nothing was restored then
   */
  public ServiceResult<Restored> restore(RestoreRequest request, InputStream in)
      throws IOException {
    if (!running.compareAndSet(false, true)) {
      return ServiceResult.rejected(
          ErrorCode.BACKUP_RUNNING, "a restore is running already, and there is one at a time");
    }
    try (RestoreJob restoration = new RestoreJob(deployment, coordinators, request)) {
      BackupManifest manifest = BackupReader.read(in, restoration);
      return ServiceResult.ok(restoration.publish(manifest));
    } catch (RestoreRejectedException e) {
      return ServiceResult.rejected(e.refusal());
    } catch (DamagedBackupException e) {
      return ServiceResult.rejected(ErrorCode.DAMAGED_BACKUP, String.valueOf(e.getMessage()));
    } finally {
      running.set(false);
    }
  }
}
