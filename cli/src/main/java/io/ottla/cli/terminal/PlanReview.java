package io.ottla.cli.terminal;

import io.ottla.client.admin.Plan;
import java.util.List;
import java.util.Set;

/**
 * How a command obtains consent for the plan of its request. Immutable.
 *
 * @param isForced whether the command has {@code --force}
 */
public record PlanReview(PlanOptions options, When when, boolean isForced) {
  /**
   * The consequences for which even a script needs {@code --yes}, besides those that need force.
   */
  private static final Set<String> LOSSES = Set.of("retention_shortened", "jobs_filtered");

  /** The consequences that change nothing. */
  private static final Set<String> REMARKS = Set.of("jobs_skipped", "queue_paused");

  /** When a command asks. */
  public enum When {
    ALWAYS,
    /** Unless nothing would change. */
    IF_AFFECTED,
    /** If something is lost. A terminal is also asked about effects other than changed jobs. */
    IF_LOSSY
  }

  /** Returns the review of a command without {@code --force} that always asks. */
  public static PlanReview always(PlanOptions options) {
    return new PlanReview(options, When.ALWAYS, false);
  }

  /** Returns the review of a deletion. */
  public static PlanReview always(PlanOptions options, ForceOption force) {
    return new PlanReview(options, When.ALWAYS, force.isForced());
  }

  /** Returns the review of a change that is usually harmless. */
  public static PlanReview ifLossy(PlanOptions options, ForceOption force) {
    return new PlanReview(options, When.IF_LOSSY, force.isForced());
  }

  boolean needsConsent(Plan plan, boolean isInteractive) {
    List<String> kinds = plan.consequences().stream().map(Plan.Consequence::kind).toList();
    return switch (when) {
      case ALWAYS -> true;
      case IF_AFFECTED -> !REMARKS.containsAll(kinds);
      case IF_LOSSY ->
          plan.needsForce()
              || kinds.stream()
                  .anyMatch(kind ->
                      LOSSES.contains(kind) || (isInteractive && !kind.equals("jobs_changed")));
    };
  }

  /** Returns the action of a plan, with its cluster. */
  static String titleOf(Plan plan) {
    boolean namesCluster =
        plan.cluster() == null || plan.action().endsWith("cluster " + plan.cluster());
    return plan.action() + (namesCluster ? "" : " in cluster " + plan.cluster());
  }
}
