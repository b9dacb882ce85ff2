package io.ottla.torture.matrix;

import java.util.random.RandomGenerator;

/** A routine task of an operator. */
enum Operation {
  JOIN,
  DRAIN,
  REPLACE,
  SPLIT,
  BACKUP,
  ROLLING_RESTART,
  /** The restore of the cluster after the loss of all disks. Its steps depend on the fault. */
  RESTORE;

  /** Chooses the initial size of the cluster. With three brokers, the added node has none. */
  int chooseBrokerCount(RandomGenerator random) {
    return switch (this) {
      case JOIN -> 6;
      case REPLACE, SPLIT, RESTORE -> 3;
      case DRAIN, BACKUP, ROLLING_RESTART -> random.nextBoolean() ? 3 : 6;
    };
  }

  Procedure newProcedure(Deployment deployment, Backups backups, RandomGenerator random) {
    return switch (this) {
      case JOIN -> new JoinProcedure(deployment, random);
      case DRAIN -> new DrainProcedure(deployment, random);
      case REPLACE -> new ReplaceProcedure(deployment, random);
      case SPLIT -> new SplitProcedure(deployment, random);
      case BACKUP -> new BackupProcedure(deployment, backups, random);
      case ROLLING_RESTART -> new RollingRestartProcedure(deployment, random);
      case RESTORE -> throw new IllegalStateException("a restore is performed by its incident");
    };
  }
}
