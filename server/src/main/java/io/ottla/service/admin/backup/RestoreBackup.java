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
 * Restores topics from a backup. The topics become visible atomically, after the entire backup has
 * been verified. Only one restore runs at a time. Thread-safe.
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
   * @param cluster the target cluster, which is created if it does not exist; defaults to the
   *     cluster named in the backup
   * @param topics the topics to restore, by their names in the backup; empty for all
   * @param newName a new name for the topic; allowed only if exactly one topic is restored
   * @param includeCommits whether to restore the committed offsets of consumer groups; defaults to
   *     true unless the topic is renamed
   * @param replaysQueues whether existing queues and webhooks deliver all restored events of their
   *     topics, instead of only those that are not due yet
   */
  public record RestoreRequest(
      Optional<String> cluster,
      List<String> topics,
      Optional<String> newName,
      Optional<Boolean> includeCommits,
      boolean replaysQueues) {
    public RestoreRequest {
      topics = List.copyOf(topics);
    }

    public RestoreRequest(Optional<String> cluster, List<String> topics, Optional<String> newName) {
      this(cluster, topics, newName, Optional.empty(), false);
    }

    /**
     * Returns whether to restore committed offsets. They are skipped by default for a renamed
     * topic, because the groups do not consume it and would show permanent lag.
     */
    boolean restoresCommits() {
      return includeCommits.orElse(newName.isEmpty());
    }
  }

  /**
   * The result of a restore.
   *
   * @param topics the names of the restored topics
   * @param groups the number of groups whose committed offsets were restored
   * @param skippedTopics the topics that were skipped because they were deleted while the backup
   *     was being written
   * @param existingQueues the queues and webhooks in the cluster that consume the restored topics
   * @param missingQueues the queues and webhooks named in the backup that do not exist in the
   *     cluster; they are not restored
   * @param scheduledEvents the number of restored events that are not due yet
   */
  public record RestoreResult(
      String cluster,
      List<String> topics,
      long groups,
      List<String> skippedTopics,
      List<String> existingQueues,
      List<String> missingQueues,
      long scheduledEvents) {}

  /**
   * Reads an entire backup and restores it. If the restore is rejected, no topic becomes visible. A
   * cluster that was created for the restore is kept, without topics, so that the restore can be
   * retried.
   *
   * @throws IOException if reading from {@code in} fails; nothing is restored
   */
  public ServiceResult<RestoreResult> restore(RestoreRequest request, InputStream in)
      throws IOException {
    if (!running.compareAndSet(false, true)) {
      return ServiceResult.rejected(
          ErrorCode.BACKUP_RUNNING, "a restore is already running; only one can run at a time");
    }
    try (RestoreJob job = new RestoreJob(deployment, coordinators, request)) {
      BackupManifest manifest = BackupReader.read(in, job);
      return ServiceResult.ok(job.publish(manifest));
    } catch (RestoreRejectedException e) {
      return ServiceResult.rejected(e.error());
    } catch (DamagedBackupException e) {
      return ServiceResult.rejected(ErrorCode.DAMAGED_BACKUP, String.valueOf(e.getMessage()));
    } finally {
      running.set(false);
    }
  }
}
