package io.ottla.service.queue;

import java.util.List;
import java.util.Optional;

/**
 * The result of one request to change jobs. Immutable.
 *
 * @param count the number of jobs that were changed, or that a dry run would change
 * @param jobs the jobs that were cancelled or rescheduled
 * @param skipped the number of selected jobs whose state did not allow the change
 * @param unfinished the named jobs that a discard has left, because they are not dead letters
 * @param unreadable the jobs whose events are damaged, so that they may be selected too
 * @param next present if further jobs may match, from this position on
 */
public record JobChanges(
    long count,
    List<Jobs.Position> jobs,
    long skipped,
    List<Jobs.Position> unfinished,
    List<UnreadableJobs> unreadable,
    Optional<QueuePosition> next) {}
