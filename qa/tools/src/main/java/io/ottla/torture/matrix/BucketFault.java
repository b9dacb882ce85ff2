package io.ottla.torture.matrix;

import java.util.List;

/** A fault of the bucket, which affects the whole deployment. No case ever repairs it. */
enum BucketFault implements Fault {
  SLOW_BUCKET(Operation.SPLIT),
  FULL_BUCKET(Operation.DRAIN),
  EMPTIED_BUCKET(Operation.REPLACE),
  FLIPPED_BIT(Operation.JOIN),
  SECOND_SERVER(Operation.ROLLING_RESTART);

  private final Operation nodeOperation;

  BucketFault(Operation nodeOperation) {
    this.nodeOperation = nodeOperation;
  }

  /** Returns the operations that it is crossed with. The package description has the reasons. */
  List<Operation> operations() {
    return List.of(Operation.BACKUP, Operation.RESTORE, nodeOperation);
  }

  Incident newIncident(Incident.Context context) {
    return switch (this) {
      case SLOW_BUCKET -> new SlowBucketIncident(context);
      case FULL_BUCKET -> new FullBucketIncident(context);
      case EMPTIED_BUCKET -> new EmptiedBucketIncident(context);
      case FLIPPED_BIT -> new FlippedBitIncident(context);
      case SECOND_SERVER -> new SecondServerIncident(context);
    };
  }
}
