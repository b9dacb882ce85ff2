package io.ottla.cluster.backup;

import static io.ottla.replication.api.GroupSpec.METADATA_GROUP;

import io.ottla.cluster.backup.BackupException.Failure;
import io.ottla.cluster.backup.BackupRequest.ReportDamage;
import io.ottla.cluster.backup.archive.ClusterArchive;
import io.ottla.cluster.backup.archive.DamagedArchiveException;
import io.ottla.platform.time.ClockReading;
import io.ottla.replication.api.LeaderJournal;
import io.ottla.state.metadata.BackupDamage;
import io.ottla.state.metadata.BackupDamage.DamagedObject;
import io.ottla.storage.bucket.BucketSettings;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Maintains the {@link BackupDamage} of a cluster. On the node of the metadata leader it runs the
 * {@link BucketScrubber}, confirms suspicions with a {@link DamageCheck}, and has the coordinator
 * repair what it can. On other nodes it forwards the suspicions. Confined to one thread. Times are
 * in epoch milliseconds on the cluster's clock.
 *
 * <p>Invariant: a scrub is recorded only after the damage that it has found.
 */
final class DamageMonitor {
  private static final Logger LOG = LoggerFactory.getLogger(DamageMonitor.class);
  private static final long NEVER = Long.MAX_VALUE;

  /** Each check lists the bucket, so those that nobody waits for are this many rounds apart. */
  private static final int CHECK_GAP_ROUNDS = 12;

  private static final long MAX_CHECK_GAP_MS = Duration.ofMinutes(1).toMillis();

  /** Known damage is examined, and its repair repeated, after this many of those gaps. */
  private static final int RECHECK_GAPS = 60;

  private static final long MAX_FIRST_SCRUB_DELAY_MS = Duration.ofHours(1).toMillis();

  /** How much of a scrub a restart or a new leader repeats. */
  private static final Duration POSITION_INTERVAL = Duration.ofMinutes(1);

  private final BackupHost host;
  private final Participants participants;
  private final DamageReports reports;
  private final ClusterArchive archive;
  private final BucketScrubber scrubber;
  private final long gapMs;
  private final long scrubIntervalMs;

  private long term;
  private boolean isCheckWanted;
  private long earliestCheckMs;
  private long recheckAtMs = NEVER;
  private long earliestReadMs;

  /** A position that is not yet recorded; see {@link BackupDamage#scrubbedKey}. */
  private Optional<String> scrubbedKey = Optional.empty();

  private boolean isFailing;

  DamageMonitor(Participants participants, BucketSettings settings) {
    this.host = participants.host();
    this.participants = participants;
    this.reports = participants.local().damageReports();
    this.archive = ClusterArchive.of(settings.bucket(), host.identity());
    this.scrubber = new BucketScrubber(archive, POSITION_INTERVAL);
    this.gapMs =
        Math.min(MAX_CHECK_GAP_MS, CHECK_GAP_ROUNDS * settings.backupInterval().toMillis());
    this.scrubIntervalMs = settings.scrubInterval().toMillis();
  }

  /** Does the work that is due, and returns how long to wait unless something is reported. */
  Duration runOnce() {
    List<CompletableFuture<BackupDamage>> demands = reports.takeDemands();
    Optional<Long> currentTerm = host.localLeader(METADATA_GROUP).map(LeaderJournal::term);
    try {
      if (currentTerm.isEmpty()) {
        demands.forEach(
            demand -> demand.completeExceptionally(BackupException.noLeader(METADATA_GROUP)));
        forwardSuspects();
      } else {
        beginTerm(currentTerm.get());
        checkIfDue(demands);
        return Duration.ofMillis(Math.clamp(scrubIfDue() - host.clock().millis(), 0, gapMs));
      }
    } catch (IOException e) {
      demands.forEach(demand -> demand.completeExceptionally(e));
      onFailure(e);
    } catch (RuntimeException e) {
      demands.forEach(demand -> demand.completeExceptionally(e));
      throw e;
    }
    return Duration.ofMillis(gapMs);
  }

  private void forwardSuspects() throws IOException {
    List<String> suspects = reports.suspects();
    OptionalInt leader = host.metadataLeaderNode();
    long nowMs = host.clock().millis();
    if (!suspects.isEmpty() && leader.isPresent() && nowMs >= earliestCheckMs) {
      earliestCheckMs = nowMs + gapMs;
      var _ =
          participants.call(leader.getAsInt(), new ReportDamage(participants.cluster(), suspects));
      reports.remove(suspects);
    }
  }

  private void beginTerm(long currentTerm) throws IOException {
    if (currentTerm == term) {
      return;
    }
    if (!host.awaitCurrentView()) {
      throw BackupException.noLeader(METADATA_GROUP);
    }
    if (term != 0) {
      reports.reset();
    }
    term = currentTerm;
    scrubber.reset();
    scrubbedKey = Optional.empty();
    recheckAtMs = host.view().backupDamage().count() > 0 ? 0 : NEVER;
  }

  /**
   * Returns the number of a restore point that this cluster has written, or 0 if there is none to
   * check.
   */
  private long restorePoint() {
    return participants
        .local()
        .announcement()
        .map(announced -> announced.content().status())
        .filter(status -> status.state() != BackupStatus.State.FENCED)
        .map(BackupStatus::restorePoint)
        .orElse(0L);
  }

  private void checkIfDue(List<CompletableFuture<BackupDamage>> demands) throws IOException {
    long nowMs = host.clock().millis();
    List<String> suspects = reports.suspects();
    boolean isRecheck = nowMs >= recheckAtMs && restorePoint() > 0;
    isCheckWanted |= reports.takeCheckRequest() || isRecheck || !suspects.isEmpty();
    if (demands.isEmpty() && (!isCheckWanted || nowMs < earliestCheckMs)) {
      return;
    }
    earliestCheckMs = nowMs + gapMs;
    BackupDamage before = host.view().backupDamage();
    var check = new DamageCheck(participants, archive, suspects, !demands.isEmpty());
    long restorePoint = restorePoint();
    BackupDamage damage = check.run(restorePoint, reports.unreadableDocuments());
    commit(damage);
    logChanges(before, damage);
    isCheckWanted = !check.undecided().isEmpty();
    if (check.hasReadRestorePoint() || restorePoint == 0) {
      reports.remove(suspects.stream().filter(key -> !check.undecided().containsKey(key)).toList());
    }
    List<DamagedObject> repairable =
        damage.objects().stream().filter(DamagedObject::isRepairable).toList();
    boolean isRetry = isRecheck || !demands.isEmpty();
    if (!before.objects().containsAll(repairable)
        || (isRetry && !repairable.isEmpty() && !reports.isRepairing())) {
      reports.requestRepair();
    }
    if (damage.count() == 0) {
      recheckAtMs = NEVER;
    } else if (isRetry || recheckAtMs == NEVER) {
      recheckAtMs = nowMs + RECHECK_GAPS * gapMs;
    }
    if (!check.undecided().isEmpty()) {
      throw check.undecided().values().iterator().next();
    }
    isFailing = false;
    demands.forEach(demand -> demand.complete(damage));
  }

  /** Reads one object if a scrub is due, and returns when there is more to do. */
  private long scrubIfDue() throws IOException {
    BackupDamage known = host.view().backupDamage();
    long nowMs = host.clock().millis();
    if (isCheckWanted && scrubbedKey.isPresent()) {
      return earliestCheckMs;
    }
    if (scrubbedKey.isPresent()) {
      long checkedAtMs = scrubbedKey.get().isEmpty() ? host.clock().wallMs() : known.checkedAtMs();
      commit(new BackupDamage(known.objects(), known.count(), checkedAtMs, scrubbedKey.get()));
      scrubbedKey = Optional.empty();
      return nowMs;
    }
    long dueMs = restorePoint() == 0 ? NEVER : Math.max(earliestReadMs, scrubDueMs(known));
    if (nowMs < dueMs) {
      return isCheckWanted ? Math.min(dueMs, earliestCheckMs) : dueMs;
    }
    earliestReadMs = nowMs + gapMs; // Applies if the read fails.
    try {
      BucketScrubber.Step step = scrubber.readNext(known.scrubbedKey());
      earliestReadMs = nowMs + step.pause().toMillis();
      scrubbedKey = step.scrubbedKey();
      isFailing = false;
      boolean wasIntact = known.find(step.key()).isEmpty();
      if (step.isIntact() != wasIntact) {
        reports.add(step.key());
      }
    } catch (DamagedArchiveException e) {
      reports.add(e.key());
    }
    return nowMs;
  }

  private long scrubDueMs(BackupDamage known) {
    if (!known.scrubbedKey().isEmpty()) {
      return 0;
    }
    boolean isFirst = known.checkedAtMs() == 0;
    long sinceMs = isFirst ? host.identity().createdAtMs() : known.checkedAtMs();
    long intervalMs =
        isFirst ? Math.min(scrubIntervalMs, MAX_FIRST_SCRUB_DELAY_MS) : scrubIntervalMs;
    ClockReading now = host.clock().now();
    // A time in the future came from a wrong clock, and must not postpone the scrub for long.
    return now.guardedMs() + intervalMs - Math.abs(now.wallMs() - sinceMs);
  }

  private void commit(BackupDamage damage) throws IOException {
    if (!damage.equals(host.view().backupDamage())
        && !(host.setDamage(term, damage) && host.awaitCurrentView())) {
      throw BackupException.noLeader(METADATA_GROUP);
    }
  }

  private void logChanges(BackupDamage before, BackupDamage after) {
    for (DamagedObject object : after.objects()) {
      if (before.find(object.key()).isEmpty()) {
        LOG.warn(
            "backup object is damaged: cluster={} key={} reason={} isOnlyCopy={}",
            archive.name(),
            object.key(),
            object.reason().text(),
            object.unavailable().isPresent());
      }
    }
    if (before.count() > 0 && after.count() == 0) {
      LOG.info("backup has no known damage: cluster={}", archive.name());
    }
  }

  private void onFailure(IOException cause) {
    Failure failure = Failure.of(cause);
    if (failure.cause() == BackupException.Cause.BUCKET && !isFailing) {
      isFailing = true;
      LOG.warn(
          "cannot check the backup, retrying: cluster={} reason={}",
          archive.name(),
          failure.message());
    } else {
      LOG.debug("check of the backup failed: cluster={}", archive.name(), cause);
    }
  }
}
