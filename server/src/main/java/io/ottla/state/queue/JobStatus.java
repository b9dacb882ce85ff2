package io.ottla.state.queue;

import io.ottla.state.queue.JobHistory.Entry;
import io.ottla.state.queue.JobPage.JobRange;
import java.util.List;
import java.util.Optional;

/**
 * What a queue knows of one offset, without its event. Immutable.
 *
 * @param job has no delivery count if there is an outcome
 * @param history oldest first
 * @param outcome present unless the job is unfinished or a dead letter
 * @param filter what the event must match to be this job; empty if any event is
 */
public record JobStatus(
    JobRange job, List<Entry> history, Optional<JobOutcome> outcome, String filter) {
  /** Returns empty if the offset is before the queue's start, or not below the last stable one. */
  static Optional<JobStatus> of(QueueView view, long offset) {
    JobPage page = view.jobs(Optional.empty(), offset, offset + 1);
    if (page.nextOffset() <= offset) {
      return Optional.empty();
    }
    String filter = view.state.scanRules().filter();
    if (page.jobs().isEmpty()) {
      return view.state.outcomes.at(offset).map(end -> left(offset, end, page.history(), filter));
    }
    JobRange job = page.jobs().getFirst();
    return Optional.of(
        new JobStatus(
            job,
            page.history(),
            Optional.empty(),
            job.state() == JobState.UNSCANNED ? filter : ""));
  }

  private static JobStatus left(long offset, JobOutcome known, List<Entry> history, String filter) {
    boolean wasJustCancelled =
        !history.isEmpty() && history.getLast().type() == JobHistory.Type.CANCELLED;
    JobOutcome outcome =
        known == JobOutcome.UNKNOWN && wasJustCancelled ? JobOutcome.CANCELLED : known;
    var job =
        new JobRange(
            outcome == JobOutcome.CANCELLED ? JobState.CANCELLED : JobState.FINISHED,
            DeliveryRange.unleased(offset, offset + 1, 0, 0));
    // An event that a scan has passed over has no record either, so it looks like a success.
    boolean mayBeSkipped = history.isEmpty() || outcome == JobOutcome.SUCCEEDED;
    return new JobStatus(job, history, Optional.of(outcome), mayBeSkipped ? filter : "");
  }
}
