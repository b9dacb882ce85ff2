package io.ottla.state.queue;

/** A number of jobs that their queues have not handled. Immutable. */
public record JobCount(long unfinished, long dead) {
  public static final JobCount NONE = new JobCount(0, 0);

  public long total() {
    return unfinished + dead;
  }

  public JobCount plus(JobCount other) {
    return new JobCount(unfinished + other.unfinished, dead + other.dead);
  }
}
