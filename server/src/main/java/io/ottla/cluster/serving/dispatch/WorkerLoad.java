package io.ottla.cluster.serving.dispatch;

/**
 * The number of takes per waiting worker that a pool has recently received from all leaders, with
 * exponential decay. Immutable.
 *
 * @param timeNanos the {@link System#nanoTime} at which the load had this value
 */
record WorkerLoad(double value, long timeNanos) {
  private static final double TIME_CONSTANT_NANOS = 10e9;

  static WorkerLoad of(double value) {
    return new WorkerLoad(value, System.nanoTime());
  }

  double current() {
    return value * Math.exp((timeNanos - System.nanoTime()) / TIME_CONSTANT_NANOS);
  }
}
