package io.ottla.platform.result;

import static java.util.stream.Collectors.joining;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The check that precedes a destructive change. A service validates the request, declares how to
 * find the consequences, and calls {@link #require} before its first effect. A dry run takes the
 * same path, and is always rejected there, with the plan. Not thread-safe.
 */
public final class Preflight {

  private final Optional<String> cluster;
  private final String action;
  private final List<Supplier<List<Consequence>>> guards = new ArrayList<>();
  private final List<Supplier<List<Consequence>>> notes = new ArrayList<>();

  /** Begins the check of a change in a cluster. See {@link Plan#action}. */
  public Preflight(String cluster, String action) {
    this(Optional.of(cluster), action);
  }

  /** Begins the check of a change that may belong to no cluster. */
  public Preflight(Optional<String> cluster, String action) {
    this.cluster = cluster;
    this.action = action;
  }

  /** Adds consequences that may need force. Every request but a forced one looks for them. */
  public Preflight guard(Supplier<List<Consequence>> consequences) {
    guards.add(consequences);
    return this;
  }

  /** Adds consequences that never need force. They are looked for only if a plan is needed. */
  public Preflight note(Supplier<List<Consequence>> consequences) {
    notes.add(consequences);
    return this;
  }

  /** Adds a consequence that is already known. */
  public Preflight with(Consequence consequence) {
    return guard(() -> List.of(consequence));
  }

  /** Adds the consequences of a step of this change. */
  public Preflight include(Preflight step) {
    guards.addAll(step.guards);
    notes.addAll(step.notes);
    return this;
  }

  /** Finds all consequences. May block. */
  public Plan plan() {
    return planWith(findAvailable(guards, /* areGuards= */ true));
  }

  /**
   * Returns if the change may proceed. May block.
   *
   * @throws ServiceException {@code DATA_LOSS_NOT_ALLOWED} with the {@link ServiceError#plan}. By
   *     default, also the error of a guard that cannot count
   */
  public void require(Consent consent) {
    switch (consent) {
      case Consent.Force _ -> {}
      case Consent.Default _ -> requireNoForce();
      case Consent.DryRun _ -> throw rejection(plan(), "dry_run", "this is a dry run");
      case Consent.Confirmed(String confirmation) -> {
        var _ = confirm(confirmation);
      }
    }
  }

  /** Like {@link #require} for a confirmation, and returns the present plan, which it covers. */
  public Plan confirm(String confirmation) {
    Plan plan = plan();
    if (!plan.isCoveredBy(confirmation)) {
      throw rejection(
          plan,
          "confirm",
          "Nothing was changed, because that is not the plan that was confirmed. "
              + messagesOf(plan.consequences().stream()));
    }
    return plan;
  }

  private void requireNoForce() {
    List<Consequence> found = new ArrayList<>();
    try {
      guards.forEach(guard -> found.addAll(guard.get()));
    } catch (ServiceException e) {
      throw e.error()
          .withContext("without \"force\", the consequences must be counted")
          .inField("force")
          .exception();
    }
    if (Plan.of(cluster, action, found).needsForce()) {
      Plan plan = planWith(found);
      String reason = messagesOf(plan.consequences().stream().filter(Consequence::needsForce));
      boolean removesJobs =
          found.stream().anyMatch(each -> each.count() > 0 && each.kind().isBounded());
      String remedy =
          removesJobs ? " Finish or cancel jobs and discard dead letters, or" : " To proceed,";
      throw rejection(
          plan, "force", reason + remedy + " use force=true over HTTP, or --force in the CLI.");
    }
  }

  private Plan planWith(List<Consequence> guarded) {
    return Plan.of(
        cluster,
        action,
        Stream.concat(guarded.stream(), findAvailable(notes, /* areGuards= */ false).stream())
            .toList());
  }

  /** An outage becomes a consequence itself, so that a change can still be confirmed during it. */
  private static List<Consequence> findAvailable(
      List<Supplier<List<Consequence>>> sources, boolean areGuards) {
    List<Consequence> found = new ArrayList<>();
    for (Supplier<List<Consequence>> source : sources) {
      try {
        found.addAll(source.get());
      } catch (ServiceException e) {
        if (!e.code().retriable() && e.code() != ErrorCode.DAMAGED_RECORD) {
          throw e;
        }
        String message = "Not everything could be counted: " + e.error().detail() + ".";
        found.add(Consequence.of(Consequence.Kind.NOT_COUNTED, message).needsForceIf(areGuards));
      }
    }
    return found;
  }

  private static String messagesOf(Stream<Consequence> consequences) {
    return consequences.map(Consequence::message).collect(joining(" "));
  }

  private static ServiceException rejection(Plan plan, String field, String detail) {
    return ServiceError.of(ErrorCode.DATA_LOSS_NOT_ALLOWED, detail.strip())
        .inField(field)
        .with(new ErrorDetail.Planned(plan))
        .exception();
  }
}
