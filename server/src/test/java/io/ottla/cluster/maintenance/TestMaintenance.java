package io.ottla.cluster.maintenance;

/** Gives tests the background tasks that they run by hand. */
public final class TestMaintenance {
  private TestMaintenance() {}

  public static Compactor compactor(MaintenanceTasks tasks) {
    return tasks.compactor;
  }
}
