package io.ottla.service.admin.backup;

import io.ottla.cluster.backup.BackupNames;
import io.ottla.cluster.backup.archive.ClusterArchive;
import io.ottla.cluster.backup.archive.DamagedArchiveException;
import io.ottla.cluster.backup.restore.LastRestorePoint;
import io.ottla.cluster.backup.restore.OwnHistory;
import io.ottla.cluster.backup.restore.ReplayedCluster;
import io.ottla.cluster.backup.restore.RestoreErrors;
import io.ottla.cluster.backup.restore.RestorePointSummary;
import io.ottla.cluster.backup.restore.RestoreProgress;
import io.ottla.cluster.backup.restore.RestoreScope;
import io.ottla.cluster.backup.restore.RestoreStaging;
import io.ottla.cluster.backup.restore.RestoreTime;
import io.ottla.cluster.backup.restore.SelectedBackup;
import io.ottla.cluster.runtime.ClusterRestorer;
import io.ottla.cluster.runtime.Deployment;
import io.ottla.cluster.runtime.LeaderEpochFence;
import io.ottla.cluster.runtime.RestoreTracker;
import io.ottla.cluster.runtime.cluster.Cluster;
import io.ottla.platform.result.Consent;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.Preflight;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.platform.result.ServiceResult;
import io.ottla.security.audit.AuditedOperation;
import io.ottla.security.audit.AuditedRequest;
import io.ottla.security.audit.OperationType;
import io.ottla.service.admin.Clusters;
import io.ottla.service.admin.backup.RestorePlan.Outcome;
import io.ottla.service.coordinator.GroupCoordinators;
import io.ottla.service.queue.QueueLosses;
import io.ottla.state.metadata.ClusterIdentity;
import io.ottla.state.metadata.ClusterView;
import io.ottla.state.metadata.MetadataCommand;
import io.ottla.state.metadata.Names;
import io.ottla.state.metadata.RestoreRecord;
import io.ottla.state.metadata.Topic;
import io.ottla.storage.bucket.BucketUrl;
import io.ottla.storage.bucket.ObjectStore;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Starts restores of clusters and topics, which {@link RestoreTracker} runs in the background, and
 * reports their status. Runs on the controller. Thread-safe.
 */
public final class RestoreBackup {
  private static final Duration SUBMIT_TIMEOUT = Duration.ofSeconds(30);

  private final Deployment deployment;
  private final GroupCoordinators coordinators;
  private final InstantSource clock;
  private final LeaderEpochFence fence;
  private final RestoreStaging staging;

  /** Held while a restore is started or a backup is deleted. Nothing waits for it. */
  private final AtomicBoolean isBusy = new AtomicBoolean();

  public RestoreBackup(Deployment deployment, GroupCoordinators coordinators, InstantSource clock) {
    this.deployment = deployment;
    this.coordinators = coordinators;
    this.clock = clock;
    this.fence = LeaderEpochFence.register(deployment);
    this.staging = deployment.restorer().staging();
  }

  /**
   * A request to restore topics.
   *
   * @param cluster the target cluster, which is created if it does not exist; defaults to the
   *     cluster named in the backup
   * @param topics the topics to restore, by their names or {@link Topic#uniqueName}s in the backup;
   *     empty for all
   * @param newName a new name for the topic; allowed only if exactly one topic is restored
   * @param includeCommits whether to restore the committed offsets of consumer groups; defaults to
   *     true unless the topic is renamed
   * @param replaysQueues whether existing queues and webhooks deliver all restored events of their
   *     topics, instead of continuing with their progress in the backup
   * @param isForced whether to proceed although damage hides later erasures by key
   */
  public record RestoreRequest(
      Optional<String> cluster,
      List<String> topics,
      Optional<String> newName,
      Optional<Boolean> includeCommits,
      boolean replaysQueues,
      boolean isForced) {
    public RestoreRequest {
      topics = List.copyOf(topics);
    }

    /**
     * Returns whether to restore committed offsets. They are skipped by default for a renamed
     * topic, because the groups do not consume it and would show permanent lag.
     */
    boolean restoresCommits() {
      return includeCommits.orElse(newName.isEmpty());
    }

    /** Returns whether all topics are restored under their own names. */
    boolean includesAllTopics() {
      return topics.isEmpty() && newName.isEmpty();
    }
  }

  /**
   * A request to restore an entire cluster.
   *
   * @param takesOver whether to proceed even though another server still writes this backup
   * @param isDrill whether the cluster never writes to the bucket, and starts with paused webhooks
   *     and schedules
   * @param isRewind whether it replaces the running cluster that the selector names
   * @param isForced whether to proceed although damage hides later erasures by key, or a rewind
   *     discards unfinished jobs or could not be undone
   */
  public record ClusterRequest(
      boolean takesOver, boolean isDrill, boolean isRewind, boolean isForced) {}

  /**
   * Starts to recreate or rewind a cluster, with all of its state. The new cluster serves nothing,
   * and the old one is not deleted, before the restore is complete. A failed restore can be
   * repeated.
   *
   * @param isDryRun whether to check and report everything, but to change nothing
   * @param listener called on the thread of the restore
   */
  public RestoreStatus restoreCluster(
      BackupSelector selector, ClusterRequest request, boolean isDryRun, RestoreProgress listener) {
    if (request.takesOver() && (request.isDrill() || selector.from().isPresent())) {
      throw ServiceException.invalid(
          "take_over",
          "take_over cannot be combined with drill or from, which leave the backup unchanged");
    }
    if (!request.isRewind()) {
      return start(
          selector,
          isDryRun,
          Optional.empty(),
          listener,
          run -> restoreCluster(selector, request, run));
    }
    Cluster old = findClusterToRewind(selector, request);
    String directory = ClusterArchive.directoryOf(old.name(), old.identity().backupId());
    var own =
        new BackupSelector(
            selector.from(), Optional.of(directory), selector.at(), selector.acceptsLoss());
    return start(
        own, isDryRun, Optional.of(old.id()), listener, run -> restoreCluster(own, request, run));
  }

  private Cluster findClusterToRewind(BackupSelector selector, ClusterRequest request) {
    if (selector.cluster().isEmpty()) {
      throw ServiceException.invalid("cluster", "a rewind must name the cluster that it replaces");
    }
    if (selector.at().isEmpty()) {
      throw ServiceException.invalid(
          "at", "a rewind must have the time to return to: set it with \"at\"");
    }
    Cluster cluster = deployment.resolveCluster(selector.cluster());
    if (request.isDrill() || cluster.identity().isDrill()) {
      throw ServiceException.invalid(
          "rewind", "a drill has no backup of its own, and cannot be rewound");
    }
    try {
      if (!request.isForced()) {
        requireNoJobs(cluster);
      }
    } catch (ServiceException e) {
      // The same force allows both losses, so an error that asks for it names both.
      boolean isReversible = selector.from().isEmpty() && cluster.backup().isHealthy();
      throw isReversible ? e : e.error().withContext("this rewind could not be undone").exception();
    }
    return cluster;
  }

  /** Counts all present jobs, whether or not the restore point has them. May block. */
  private static void requireNoJobs(Cluster cluster) {
    new Preflight(cluster.name(), "rewind cluster " + cluster.name())
        .guard(QueueLosses.ofCluster(cluster)::find)
        .require(Consent.DEFAULT);
  }

  private String restoreCluster(
      BackupSelector selector, ClusterRequest request, RestoreTracker.Run run) {
    var audit =
        beginAudit(OperationType.CLUSTER_RESTORE, selector, run)
            .with("take_over", request.takesOver())
            .with("drill", request.isDrill())
            .with("rewind", Optional.of(true).filter(_ -> request.isRewind()))
            .with("force", Optional.of(true).filter(_ -> request.isForced()));
    var options =
        new ClusterRestorer.RestoreOptions(
            selector.from(),
            request.takesOver(),
            request.isDrill(),
            selector.acceptsLoss(),
            request.isForced(),
            RestoreBackup::requireNoJobs);
    SelectedBackup.Operation<String> restore =
        point -> {
          RestorePointSummary summary = point.summary();
          audit
              .as(OperationType.CLUSTER_RESTORE, summary.cluster())
              .in(summary.cluster())
              .with("restore_point", summary.restorePoint());
          return deployment.restorer().restore(point, options, run, RestoreReport::ofCluster);
        };
    return audit.call(() -> useBackup(selector, restore));
  }

  private static AuditedOperation beginAudit(
      OperationType type, BackupSelector selector, RestoreTracker.Run run) {
    return AuditedOperation.begin(type, selector.cluster().orElse(""))
        .with("id", run.record().id())
        .with("dry_run", Optional.of(true).filter(_ -> run.record().isDryRun()))
        .with("from", selector.from())
        .with("at", selector.at())
        .with("accept_loss", Optional.of(true).filter(_ -> selector.acceptsLoss()));
  }

  /**
   * Starts to copy topics into a cluster, where they become visible all at once. A cluster that was
   * created for a failed restore is kept, without topics. Unless the selector has a time, named
   * topics come from the last restore point that had them.
   *
   * @param isDryRun whether to check and report everything, but to change nothing
   * @param listener called on the thread of the restore
   */
  public RestoreStatus restoreTopics(
      BackupSelector selector, RestoreRequest request, boolean isDryRun, RestoreProgress listener) {
    return start(
        selector,
        isDryRun,
        Optional.empty(),
        listener,
        run -> restoreTopics(selector, request, run));
  }

  private String restoreTopics(
      BackupSelector selector, RestoreRequest request, RestoreTracker.Run run) {
    var audit =
        beginAudit(OperationType.TOPIC_RESTORE, selector, run)
            .in(request.cluster())
            .with("topics", request.topics())
            .with("as", request.newName())
            .with("commits", request.includeCommits())
            .with("force", Optional.of(true).filter(_ -> request.isForced()))
            .with("queues", request.replaysQueues() ? "replay" : "continue");
    SelectedBackup.Operation<Outcome> restore =
        point -> {
          audit
              .as(OperationType.TOPIC_RESTORE, point.summary().cluster())
              .with("restore_point", point.summary().restorePoint());
          point.requireLevel(deployment.featureLevel());
          return copyTopics(point, selector, request, run);
        };
    SelectedBackup.Operation<Outcome> select =
        backup -> useRestorePoint(backup, selector, request, restore);
    return audit.call(() -> {
      Outcome outcome = useBackupOfTopics(selector, request, select);
      audit.in(outcome.plan().clusterName()).with("topics", outcome.plan().topicNames());
      return RestoreReport.ofTopics(outcome);
    });
  }

  /** Like {@link #useBackup}, but falls back to {@link #selectOwnBackup} if there are several. */
  private <T> T useBackupOfTopics(
      BackupSelector selector, RestoreRequest request, SelectedBackup.Operation<T> operation) {
    try {
      return useBackup(selector, operation);
    } catch (ServiceException ambiguity) {
      if (ambiguity.code() != ErrorCode.CLUSTER_REQUIRED) {
        throw ambiguity;
      }
      BackupSelector own = selectOwnBackup(selector, request).orElseThrow(() -> ambiguity);
      try {
        return useBackup(own, operation);
      } catch (ServiceException e) {
        throw selector.from().isPresent() && e.code() == ErrorCode.BACKUP_NOT_FOUND ? ambiguity : e;
      }
    }
  }

  /**
   * Selects among several backups that of the named local cluster, or else of the default cluster.
   * Among backups of one name, only a cluster that restores named topics of its own has a choice.
   */
  private Optional<BackupSelector> selectOwnBackup(
      BackupSelector selector, RestoreRequest request) {
    Optional<Cluster> meant = tryResolve(selector.cluster());
    if (meant.isEmpty()) {
      return Optional.empty();
    }
    ClusterIdentity own = meant.get().identity();
    boolean restoresOwnTopics =
        selector.from().isEmpty()
            && !request.topics().isEmpty()
            && request.cluster().orElse(own.name()).equals(own.name());
    String backup =
        restoresOwnTopics ? ClusterArchive.directoryOf(own.name(), own.backupId()) : own.name();
    return Optional.of(
        new BackupSelector(
            selector.from(), Optional.of(backup), selector.at(), selector.acceptsLoss()));
  }

  /** A cluster takes only its own restore points from its backup in the server's bucket. */
  private <T> T useRestorePoint(
      SelectedBackup selected,
      BackupSelector selector,
      RestoreRequest request,
      SelectedBackup.Operation<T> restore)
      throws IOException {
    Optional<OwnHistory> history =
        selector.from().isPresent() ? Optional.empty() : findOwnHistory(selected, request);
    SelectedBackup.Operation<T> checked =
        point -> {
          if (history.isPresent()) {
            history.get().require(point);
          }
          return restore.run(point);
        };
    if (selector.at().isPresent()) {
      return checked.run(selected);
    }
    Optional<ClusterView> local =
        TopicHistory.findLocalCluster(deployment, selected).map(Cluster::view);
    SelectedBackup.Operation<T> search =
        request.topics().isEmpty()
            ? checked
            : newest -> LastRestorePoint.use(newest, request.topics(), local, checked);
    return history.isPresent() ? history.get().useNewest(selected, search) : search.run(selected);
  }

  /** Returns empty unless the target cluster writes the backup. */
  private Optional<OwnHistory> findOwnHistory(SelectedBackup backup, RestoreRequest request) {
    ClusterArchive archive = backup.chain().archive();
    Optional<Cluster> writer =
        tryResolve(Optional.of(request.cluster().orElse(archive.name())))
            .filter(cluster -> cluster.identity().backupId().equals(archive.id()))
            .filter(cluster -> !cluster.identity().isDrill());
    if (writer.isPresent() && !writer.get().awaitCurrentView()) {
      throw writer.get().staleViewError().exception();
    }
    return writer.map(
        cluster -> new OwnHistory(cluster.identity(), cluster.view().backupWriters()));
  }

  private Outcome copyTopics(
      SelectedBackup point,
      BackupSelector selector,
      RestoreRequest request,
      RestoreTracker.Run progress)
      throws IOException {
    // The usual mistakes are rejected before the replay, which can take hours.
    String clusterName = request.cluster().orElse(point.summary().cluster());
    Optional<Cluster> existing = tryResolve(Optional.of(clusterName));
    if (existing.isEmpty()) {
      requireUnreservedName(clusterName);
    }
    List<Topic> topics = RestorePlan.select(point.readMetadata(), request);
    for (Topic topic : topics) {
      existing.ifPresent(
          cluster -> RestorePlan.requireUnused(cluster, request.newName().orElse(topic.name())));
    }
    Optional<ErrorCode> failure = Optional.empty();
    try (ReplayedCluster backup = replay(point, topics, selector.acceptsLoss(), progress)) {
      TopicHistory history = TopicHistory.of(deployment, point);
      ClusterView latest = history.latestErasures(point, request.isForced());
      backup.repeatErasures(topics, request.newName(), latest, progress);
      boolean isDryRun = progress.record().isDryRun();
      Optional<Cluster> target = findCluster(clusterName);
      if (target.isEmpty()) {
        target = createCluster(clusterName, backup, isDryRun);
      }
      if (!isDryRun) {
        skipIdsIfEmpty(target.orElseThrow(), point);
      }
      if (target.isPresent()) {
        deployment
            .restorer()
            .requireSpace(target.get(), topics.stream().mapToLong(backup::sizeBytes).sum());
      }
      RestorePlan plan = RestorePlan.of(target, backup, topics, request, history);
      return isDryRun
          ? plan.outcome(/* pendingEvents= */ 0)
          : new RestoreJob(plan, progress).run(coordinators, fence, deployment.topicClaimer());
    } catch (ServiceException e) {
      failure = Optional.of(e.code());
      throw e;
    } catch (IOException e) {
      failure = Optional.of(RestoreErrors.of(e).code());
      throw e;
    } finally {
      staging.endRestore(failure);
    }
  }

  /** A cluster without topics may stem from a restore that failed before this step. */
  private static void skipIdsIfEmpty(Cluster cluster, SelectedBackup point) {
    if (cluster.view().topics().stream().allMatch(Topic::internal)) {
      var counters = point.unrecordedCounters(cluster.clock().millis(), new Random());
      cluster.submit(
          new MetadataCommand.SkipIds(counters.consumers(), counters.producers()), SUBMIT_TIMEOUT);
    }
  }

  /** Replays a backup without the segments of the topics that are not requested. */
  private ReplayedCluster replay(
      SelectedBackup backup, List<Topic> topics, boolean acceptsLoss, RestoreProgress progress)
      throws IOException {
    Set<UUID> ids = topics.stream().map(Topic::id).collect(Collectors.toSet());
    var scope = new RestoreScope(Optional.of(ids), Set.of(), List.of());
    return staging.replay(
        backup, acceptsLoss ? backup.findDamage(scope, progress) : scope, progress);
  }

  private void requireUnreservedName(String name) {
    if (!Names.isClusterName(name)) {
      throw ServiceException.invalid("into", "into must match " + Names.CLUSTER_REGEX);
    }
    try {
      deployment
          .settings()
          .bucket()
          .ifPresent(settings -> BackupNames.checkUnused(settings.bucket(), name));
    } catch (ServiceException e) {
      // The creation of the cluster reports any other error.
      if (e.code() == ErrorCode.CLUSTER_EXISTS) {
        throw ServiceError.of(
                ErrorCode.CLUSTER_EXISTS,
                ("the name %s belongs to the cluster whose backup is in the bucket: choose"
                        + " another name with \"into\", or restore that whole cluster")
                    .formatted(name))
            .inField("into")
            .exception();
      }
    }
  }

  /** Rejects what is wrong whatever the backup contains. Any other error is in the status. */
  private RestoreStatus start(
      BackupSelector selector,
      boolean isDryRun,
      Optional<UUID> replaces,
      RestoreProgress listener,
      Function<RestoreTracker.Run, String> restore) {
    RestoreTime.check(selector.at(), clock.instant());
    if (selector.from().isEmpty() && deployment.settings().bucket().isEmpty()) {
      throw RestoreStaging.NO_BUCKET.exception();
    }
    RestoreRecord record;
    try (var _ = beginExclusive()) {
      record =
          deployment
              .restoreTracker()
              .begin(isDryRun, replaces, listener, AuditedRequest.afterResponse(restore));
    }
    return statusOf(record);
  }

  /** Returns the latest restores, newest first. May block for other nodes. */
  public List<RestoreStatus> list() {
    return deployment.restoreTracker().log().records().stream().map(this::statusOf).toList();
  }

  /**
   * Returns one of the latest restores, or throws {@code BACKUP_NOT_FOUND}. May block for other
   * nodes.
   */
  public RestoreStatus status(String id) {
    return deployment.restoreTracker().log().records().stream()
        .filter(record -> record.id().toString().equals(id))
        .findAny()
        .map(this::statusOf)
        .orElseThrow(() ->
            new ServiceException(
                ErrorCode.BACKUP_NOT_FOUND,
                "none of the latest restores has the id " + ServiceError.abbreviate(id)));
  }

  private RestoreStatus statusOf(RestoreRecord record) {
    return new RestoreStatus(
        record,
        record.hasEnded()
            ? Optional.empty()
            : Optional.of(deployment.restoreMonitor().progressOf(record)));
  }

  /**
   * Keeps restores from starting until the result is closed, or throws {@code BACKUP_RUNNING}. Also
   * serves deletions, so that a backup is not deleted while this deployment restores it.
   */
  Backups.Registration beginExclusive() {
    if (!isBusy.compareAndSet(false, true)) {
      throw busy();
    }
    try {
      if (deployment.restoreTracker().log().unfinished().isPresent()) {
        throw busy();
      }
      return () -> isBusy.set(false);
    } catch (RuntimeException e) {
      isBusy.set(false);
      throw e;
    }
  }

  private static ServiceException busy() {
    return new ServiceException(
        ErrorCode.BACKUP_RUNNING,
        "a backup is being restored or deleted; only one such operation can run at a time");
  }

  private <T> T useBackup(BackupSelector selector, SelectedBackup.Operation<T> operation) {
    try (ObjectStore external = selector.from().map(BucketUrl::open).orElse(null)) {
      ObjectStore store = external == null ? staging.bucket() : external;
      return SelectedBackup.use(
          store,
          selector.cluster(),
          selector.at(),
          backup -> {
            deployment.restorer().requireAuthentication(backup);
            return (external == null ? reportingDamage(operation) : operation).run(backup);
          });
    }
  }

  /**
   * Tells the cluster that writes the backup of a damaged object, which it may be able to repair.
   */
  private <T> SelectedBackup.Operation<T> reportingDamage(SelectedBackup.Operation<T> operation) {
    return backup -> {
      try {
        return operation.run(backup);
      } catch (DamagedArchiveException e) {
        deployment.onlineClusters().stream()
            .filter(cluster -> cluster.identity().backupId().equals(backup.chain().archive().id()))
            .forEach(cluster -> cluster.backup().reportDamage(e.key()));
        throw e;
      }
    };
  }

  /** Returns empty unless a request for this name would reach a cluster. */
  private Optional<Cluster> tryResolve(Optional<String> name) {
    return ServiceResult.of(() -> deployment.resolveCluster(name)).toOptional();
  }

  /** Returns a cluster with a current view, or empty if it does not exist. */
  private Optional<Cluster> findCluster(String name) {
    Cluster cluster;
    try {
      cluster = deployment.resolveCluster(Optional.of(name));
    } catch (ServiceException e) {
      if (e.code() == ErrorCode.CLUSTER_NOT_FOUND) {
        return Optional.empty();
      }
      throw e;
    }
    if (!cluster.awaitCurrentView()) {
      throw cluster.staleViewError().exception();
    }
    return Optional.of(cluster);
  }

  private Optional<Cluster> createCluster(String name, ReplayedCluster backup, boolean isDryRun) {
    ClusterIdentity source = backup.view().identity().orElseThrow();
    var settings =
        new Clusters.NewCluster(
            name,
            OptionalInt.of(deployment.fitBrokerCount(source.brokers().size())),
            Optional.empty(),
            OptionalInt.of(source.defaultPartitions()),
            OptionalDouble.of(source.retentionHours()),
            OptionalInt.empty());
    var clusters = new Clusters(deployment);
    if (isDryRun) {
      clusters.check(settings, OptionalInt.of(source.number()));
      return Optional.empty();
    }
    return Optional.of(clusters.create(settings, OptionalInt.of(source.number())));
  }
}
