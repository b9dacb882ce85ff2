package io.ottla.cluster.backup;

import io.ottla.cluster.backup.archive.ObjectKeys;
import io.ottla.platform.concurrent.IdleTracker;
import io.ottla.platform.concurrent.WakeupSignal;
import io.ottla.state.metadata.BackupDamage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * What the other threads of a node exchange with its {@link DamageMonitor}: suspicions, requests
 * for a check, and the state of a repair. Thread-safe; the monitor of this object guards all
 * fields, and only {@link #await} blocks.
 */
final class DamageReports {
  private final WakeupSignal signal = new WakeupSignal(new IdleTracker());

  /** The keys of the objects that may be damaged. */
  private final Set<String> suspects = new HashSet<>();

  private final List<CompletableFuture<BackupDamage>> demands = new ArrayList<>();
  private Optional<List<String>> unreadableDocuments = Optional.empty();
  private boolean isCheckRequested;
  private Repair repair = Repair.NONE;

  private enum Repair {
    NONE,
    REQUESTED,
    RUNNING
  }

  /** Adds a suspect, unless there are too many. Whoever fails to read it reports it again. */
  synchronized void add(String key) {
    if (suspects.size() < BackupDamage.MAX_OBJECTS) {
      suspects.add(key);
      signal.signal();
    }
  }

  synchronized List<String> suspects() {
    return List.copyOf(suspects);
  }

  synchronized void remove(List<String> examined) {
    examined.forEach(suspects::remove);
  }

  /** Asks for the result of a check that begins after this call. */
  synchronized void demandCheck(CompletableFuture<BackupDamage> result) {
    demands.add(result);
    signal.signal();
  }

  synchronized List<CompletableFuture<BackupDamage>> takeDemands() {
    List<CompletableFuture<BackupDamage>> taken = List.copyOf(demands);
    demands.clear();
    return taken;
  }

  /** Receives the keys that a garbage collection has found to be missing or corrupt. */
  synchronized void onCollected(Set<String> damagedKeys, BackupDamage known) {
    unreadableDocuments = Optional.of(damagedKeys.stream().filter(ObjectKeys::isDocument).toList());
    if (!damagedKeys.isEmpty() || known.count() > 0) {
      requestCheck();
    }
  }

  /** Returns what has stopped the latest garbage collection, or empty if none has run here. */
  synchronized Optional<List<String>> unreadableDocuments() {
    return unreadableDocuments;
  }

  /** Forgets what applied to an earlier term of the metadata leader. */
  synchronized void reset() {
    unreadableDocuments = Optional.empty();
    repair = Repair.NONE;
  }

  synchronized void requestCheck() {
    isCheckRequested = true;
    signal.signal();
  }

  synchronized boolean takeCheckRequest() {
    boolean wasRequested = isCheckRequested;
    isCheckRequested = false;
    return wasRequested;
  }

  /** Makes the coordinator start again from snapshots. */
  synchronized void requestRepair() {
    repair = Repair.REQUESTED;
  }

  synchronized boolean isRepairing() {
    return repair != Repair.NONE;
  }

  /** Returns whether the coordinator must now start again from snapshots. */
  synchronized boolean beginRepair() {
    boolean isRequested = repair == Repair.REQUESTED;
    if (isRequested) {
      repair = Repair.RUNNING;
    }
    return isRequested;
  }

  /** Ends a running repair, because the coordinator has a restore point with its snapshots. */
  synchronized void onUpToDate() {
    if (repair == Repair.RUNNING) {
      repair = Repair.NONE;
      requestCheck();
    }
  }

  void wakeUp() {
    signal.signal();
  }

  /** Blocks until there is something new, or the timeout expires. For the monitor's thread. */
  void await(Duration timeout) throws InterruptedException {
    signal.await(timeout);
  }
}
