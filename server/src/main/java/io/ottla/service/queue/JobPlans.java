package io.ottla.service.queue;

import io.ottla.cluster.api.FeatureLevel;
import io.ottla.platform.result.Consequence;
import io.ottla.platform.result.Consequence.Count;
import io.ottla.platform.result.Consequence.Kind;
import io.ottla.platform.result.Plan;
import io.ottla.platform.result.Preflight;
import io.ottla.service.fetch.reader.ReadLimits;
import io.ottla.service.queue.ResendEvents.Resent;
import io.ottla.state.queue.JobState;
import io.ottla.state.queue.QueueCounts;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;

/**
 * Declares the consequences of changing selected jobs, from the dry runs of all pages. Stateless.
 */
public final class JobPlans {
  /** How long a plan keeps counting. Its counts are then lower bounds. */
  private static final Duration TIME_LIMIT = Duration.ofSeconds(5);

  private JobPlans() {}

  /** Declares the consequences for all selected jobs. */
  public static Preflight of(
      Jobs jobs, ServedQueue queue, JobSelector selector, JobAction action, ReadLimits limits) {
    return switch (selector) {
      case JobSelector.Named named ->
          of(
              queue,
              action,
              "the named jobs",
              _ -> jobs.dryRun(queue, named, action, limits),
              () -> FilteredJobs.countExcluded(queue, jobs.describe(queue, named, limits).jobs()));
      case JobSelector.Matching matching ->
          of(
              queue,
              action,
              "the matching jobs",
              from -> jobs.matching().dryRun(queue, matching, action, from),
              () -> FilteredJobs.countExcluded(queue, matching));
    };
  }

  private static Preflight of(
      ServedQueue queue,
      JobAction action,
      String selection,
      Function<QueuePosition, JobChanges> dryRun,
      Supplier<Count> excluded) {
    List<String> names = List.of(queue.queue().name());
    var preflight =
        new Preflight(
            queue.cluster().name(),
            "%s %s of %s".formatted(action.verb(), selection, names.getFirst()));
    preflight.note(() -> {
      List<JobChanges> pages = readPages(dryRun, JobChanges::next);
      long count = sum(pages, JobChanges::count);
      long max = pages.getLast().next().isEmpty() ? count : countCandidates(queue, action);
      String noun = action instanceof JobAction.Settle ? "dead letter" : "job";
      return List.of(
          Consequence.of(
              kindOf(action),
              new Count(count, max, noun),
              names,
              "This would " + action.verb() + " %s of %s."),
          Consequence.of(
              Kind.JOBS_SKIPPED,
              new Count(sum(pages, JobChanges::skipped), "selected job"),
              names,
              "The state of %s does not allow this."));
    });
    if (isFiltered(queue, action)) {
      preflight.note(() ->
          List.of(
              Consequence.of(
                  Kind.JOBS_FILTERED,
                  excluded.get(),
                  names,
                  "%s would be removed without running, because the filter of %s does not"
                      + " match.")));
    }
    return kindOf(action) == Kind.JOBS_CHANGED ? preflight.note(() -> findPause(queue)) : preflight;
  }

  /** Returns whether the queue's filter judges the jobs again after an action. */
  public static boolean isFiltered(ServedQueue queue, JobAction action) {
    return action.equals(JobAction.redrive())
        && queue.queue().settings().filter().isPresent()
        && queue.cluster().featureLevel() >= FeatureLevel.V2_0;
  }

  /** Returns how many jobs a confirmed plan lets an action change: any, if it could not count. */
  public static long limitOf(Plan plan, JobAction action) {
    return plan.find(kindOf(action))
        .map(Consequence::maxCount)
        .orElse(plan.find(Kind.NOT_COUNTED).isPresent() ? MatchingJobs.NO_LIMIT : 0);
  }

  private static long countCandidates(ServedQueue queue, JobAction action) {
    QueueCounts counts = queue.awaitLeaders(ServedQueue::counts);
    return (action.appliesTo(JobState.DEAD) ? counts.dead() : 0)
        + (action.appliesTo(JobState.READY) ? counts.unfinished() : 0);
  }

  /** Declares the consequences of a resend, given the dry run of each page. */
  public static Preflight ofResend(ServedQueue queue, Function<QueuePosition, Resent> dryRun) {
    List<String> names = List.of(queue.queue().name());
    return new Preflight(queue.cluster().name(), "resend events to " + names.getFirst())
        .note(() -> {
          List<Resent> pages = readPages(dryRun, Resent::next);
          boolean isComplete = pages.getLast().next().isEmpty();
          long skipped =
              sum(pages, page -> page.pending() + page.cancelled() + page.maybeCancelled());
          return List.of(
              Consequence.of(
                  Kind.JOBS_ADDED,
                  new Count(sum(pages, Resent::count), "event", isComplete),
                  names,
                  "This would resend %s to %s."),
              Consequence.of(
                  Kind.EVENTS_BEFORE_START,
                  new Count(sum(pages, Resent::beforeStart), "event"),
                  names,
                  "That includes %s from before the start of %s."),
              Consequence.of(
                  Kind.JOBS_SKIPPED,
                  new Count(skipped, "unfinished or cancelled job"),
                  names,
                  "It would leave out %s."));
        })
        .note(() -> findPause(queue));
  }

  private static Kind kindOf(JobAction action) {
    if (action.equals(JobAction.cancel())) {
      return Kind.JOBS_REMOVED;
    }
    return action.equals(JobAction.discard()) ? Kind.DEAD_LETTERS_REMOVED : Kind.JOBS_CHANGED;
  }

  private static List<Consequence> findPause(ServedQueue queue) {
    String message = "Nothing would run before " + queue.queue().name() + " is resumed.";
    return queue.queue().settings().paused()
        ? List.of(Consequence.of(Kind.QUEUE_PAUSED, message))
        : List.of();
  }

  private static <T> List<T> readPages(
      Function<QueuePosition, T> read, Function<T, Optional<QueuePosition>> next) {
    long deadlineNanos = System.nanoTime() + TIME_LIMIT.toNanos();
    List<T> pages = new ArrayList<>();
    Optional<QueuePosition> position = Optional.of(QueuePosition.START);
    do {
      pages.add(read.apply(position.orElseThrow()));
      position = next.apply(pages.getLast());
    } while (position.isPresent() && System.nanoTime() - deadlineNanos < 0);
    return pages;
  }

  private static <T> long sum(List<T> pages, ToLongFunction<T> count) {
    return pages.stream().mapToLong(count).sum();
  }
}
