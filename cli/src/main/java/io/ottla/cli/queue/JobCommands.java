package io.ottla.cli.queue;

import io.ottla.cli.terminal.CommandFailure;
import io.ottla.cli.terminal.JsonObject;
import io.ottla.cli.terminal.PlanOptions;
import io.ottla.cli.terminal.PlanReview;
import io.ottla.cli.terminal.QuantityConverter;
import io.ottla.cli.terminal.Table;
import io.ottla.cli.terminal.TimestampConverter;
import io.ottla.client.admin.ChangedJobs;
import io.ottla.client.admin.JobDescription;
import io.ottla.client.admin.JobSelector;
import io.ottla.client.admin.Jobs;
import io.ottla.client.admin.OttlaAdmin;
import io.ottla.client.admin.SettledJobs;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The subcommands of {@code ./ottla job}. */
@Command(
    name = "job",
    description = "Finds and changes jobs.",
    mixinStandardHelpOptions = true,
    subcommands = {
      JobCommands.JobList.class,
      JobCommands.JobDescribe.class,
      JobCommands.JobCancel.class,
      JobCommands.JobRunNow.class,
      JobCommands.JobReschedule.class,
      JobCommands.JobRedrive.class,
      JobCommands.JobDiscard.class
    })
public final class JobCommands {
  private JobCommands() {}

  @Command(
      name = "list",
      description = {
        "Lists a queue's unfinished jobs and dead letters, by topic, partition and offset.",
        "Stability: stable."
      })
  static final class JobList extends QueueCommands.QueueSubcommand {
    @Parameters(
        index = "1",
        arity = "0..1",
        paramLabel = "STATE",
        converter = ConditionOptions.StateConverter.class,
        completionCandidates = ConditionOptions.StateConverter.class,
        description = "Short for --state.")
    private ConditionOptions.@Nullable State state;

    @Mixin private ConditionOptions conditions;

    @Option(
        names = "--by-error",
        description = {"Count the jobs by their last error instead.", "Stability: experimental."})
    private boolean byError;

    @Mixin private LimitOption limit;

    @Override
    protected void run(OttlaAdmin admin) {
      if (state != null && conditions.state != null) {
        throw CommandFailure.usage("specify the state only once");
      }
      conditions.state = state != null ? state : conditions.state;
      Jobs client = admin.jobs(cluster.name());
      if (byError) {
        printErrors(client.countByError(name, conditions.selector()));
        return;
      }
      List<JobDescription> jobs =
          limit.read(
              console(), (size, cursor) -> client.list(name, conditions.selector(), size, cursor));
      print(jsonList("events", jobs, JobDescription::json), QueueTables.jobs(jobs));
    }

    private void printErrors(Map<String, Long> counts) {
      List<Map.Entry<String, Long>> groups = limit.first(console(), List.copyOf(counts.entrySet()));
      Table table = new Table("JOBS", "LAST ERROR");
      groups.forEach(group -> table.addRow(group.getValue(), group.getKey()));
      print(jsonList("errors", groups, JobList::toJson), table);
    }

    private static String toJson(Map.Entry<String, Long> group) {
      String error = group.getKey().isEmpty() ? "null" : JsonObject.quote(group.getKey());
      return "{\"error\":" + error + ",\"count\":" + group.getValue() + "}";
    }
  }

  /** Base class of the subcommands that select jobs by id or by position. */
  abstract static class JobSubcommand extends QueueCommands.QueueSubcommand {
    @Parameters(
        index = "1",
        arity = "0..1",
        paramLabel = "ID",
        description =
            "The id with which the job was published. Without it, give --topic, --partition and"
                + " --offset.")
    private @Nullable String id;

    @Mixin private PositionOptions position;

    boolean hasName() {
      return id != null || position.offset != null;
    }

    boolean hasScope() {
      return position.topic != null || position.partition != null;
    }

    JobSelector withinScope(JobSelector selector) {
      return selector.within(position.topic, position.partition);
    }

    JobSelector selector() {
      if (id != null && position.offset == null) {
        return JobSelector.id(id, position.topic, position.partition);
      }
      if (id == null
          && position.topic != null
          && position.partition != null
          && position.offset != null) {
        return JobSelector.at(position.topic, position.partition, position.offset);
      }
      throw CommandFailure.usage("specify either an id, or --topic, --partition and --offset");
    }
  }

  @Command(
      name = "describe",
      description = {"Shows a job's state, outcome, value and history.", "Stability: stable."})
  static final class JobDescribe extends JobSubcommand {
    @Override
    protected void run(OttlaAdmin admin) {
      List<JobDescription> jobs = admin.jobs(cluster.name()).describe(name, selector());
      print(
          jsonList("events", jobs, JobDescription::json),
          () -> jobs.forEach(job -> QueueTables.printJob(console(), job)));
    }
  }

  /**
   * Base class of the subcommands that change jobs. It asks first if it removes jobs, or if
   * conditions or {@code --all} select them.
   *
   * @param <T> the result of the change
   */
  abstract static class ChangeSubcommand<T> extends JobSubcommand {
    @Mixin private ConditionOptions conditions;

    @Option(names = "--all", description = "Select all jobs to which the command applies.")
    private boolean all;

    @Mixin private PlanOptions planOptions;

    private final String verb;
    private final boolean removesJobs;

    ChangeSubcommand(String verb, boolean removesJobs) {
      this.verb = verb;
      this.removesJobs = removesJobs;
    }

    abstract T change(Jobs jobs, JobSelector selector);

    abstract long countOf(T result);

    abstract String jsonOf(T result);

    abstract void reportChange(T result);

    @Override
    protected final void run(OttlaAdmin admin) {
      int selectors = (hasName() ? 1 : 0) + (conditions.isEmpty() ? 0 : 1) + (all ? 1 : 0);
      if (selectors != 1 || (all && hasScope())) {
        throw CommandFailure.usage(
            "select jobs in one way: by an id, by --topic, --partition and --offset, by any of"
                + " --state, --key, --filter and --error, or with --all");
      }
      JobSelector selector = hasName() ? selector() : withinScope(conditions.selector());
      Jobs jobs = admin.jobs(cluster.name());
      if (planOptions.isDryRun()) {
        showNextPlan();
        T counted = change(jobs.dryRun(), selector);
        report("jobs to " + verb + ": " + countOf(counted), jsonOf(counted));
        return;
      }
      PlanReview.When when =
          !hasName()
              ? PlanReview.When.IF_AFFECTED
              : removesJobs ? PlanReview.When.ALWAYS : PlanReview.When.IF_LOSSY;
      reviewNextRequest(new PlanReview(planOptions, when, false));
      reportChange(change(jobs, selector));
    }

    void reportUnreadable(List<ChangedJobs.UnreadableJobs> unreadable) {
      for (ChangedJobs.UnreadableJobs jobs : unreadable) {
        console()
            .printMessage(
                "could not read %s jobs at offsets %s to %s of %s-%s, which may be selected too"
                    .formatted(
                        jobs.count(),
                        jobs.firstOffset(),
                        jobs.lastOffset(),
                        jobs.topic(),
                        jobs.partition()));
      }
    }
  }

  /** Base class of the subcommands that cancel or reschedule jobs. */
  abstract static class WaitingJobSubcommand extends ChangeSubcommand<ChangedJobs> {
    WaitingJobSubcommand(String verb, boolean removesJobs) {
      super(verb, removesJobs);
    }

    @Override
    long countOf(ChangedJobs result) {
      return result.count();
    }

    @Override
    String jsonOf(ChangedJobs result) {
      return result.json();
    }

    @Override
    void reportChange(ChangedJobs result) {
      String change = result.dueAt() == null ? "cancelled" : "due at " + result.dueAt();
      if (hasName()) {
        for (ChangedJobs.Position job : result.jobs()) {
          console()
              .printMessage(
                  "offset %s of %s-%s is %s"
                      .formatted(job.offset(), job.topic(), job.partition(), change));
        }
      } else {
        console().printMessage("jobs " + change + ": " + result.count());
      }
      if (result.skipped() > 0) {
        console().printMessage("jobs skipped because of their state: " + result.skipped());
      }
      reportUnreadable(result.unreadable());
      if (json()) {
        console().printLine(result.json());
      }
    }
  }

  @Command(
      name = "cancel",
      description = {
        "Cancels jobs that no worker has, or discards dead letters.",
        "Stability: stable."
      })
  static final class JobCancel extends WaitingJobSubcommand {
    JobCancel() {
      super("cancel", /* removesJobs= */ true);
    }

    @Override
    ChangedJobs change(Jobs jobs, JobSelector selector) {
      return jobs.cancel(name, selector);
    }
  }

  @Command(
      name = "run-now",
      description = {"Makes scheduled or retrying jobs due.", "Stability: stable."})
  static final class JobRunNow extends WaitingJobSubcommand {
    JobRunNow() {
      super("run", /* removesJobs= */ false);
    }

    @Override
    ChangedJobs change(Jobs jobs, JobSelector selector) {
      return jobs.reschedule(name, selector, Duration.ZERO);
    }
  }

  @Command(
      name = "reschedule",
      description = {"Changes the due time of jobs.", "Stability: stable."})
  static final class JobReschedule extends WaitingJobSubcommand {
    @Option(
        names = "--delay",
        paramLabel = "DURATION",
        converter = QuantityConverter.Millis.class,
        description = "Delay from now, up to 30d.")
    private @Nullable Long delayMs;

    @Option(
        names = "--due-at",
        paramLabel = "TIME",
        converter = TimestampConverter.class,
        description = "Due time: 2026-01-31T12:00Z, or epoch milliseconds.")
    private @Nullable Long dueAtMs;

    JobReschedule() {
      super("reschedule", /* removesJobs= */ false);
    }

    @Override
    ChangedJobs change(Jobs jobs, JobSelector selector) {
      if (delayMs != null && dueAtMs == null) {
        return jobs.reschedule(name, selector, Duration.ofMillis(delayMs));
      }
      if (dueAtMs != null && delayMs == null) {
        return jobs.reschedule(name, selector, Instant.ofEpochMilli(dueAtMs));
      }
      throw CommandFailure.usage("specify either --delay or --due-at");
    }
  }

  /** Base class of the subcommands that act on dead letters. */
  abstract static class DeadLetterSubcommand extends ChangeSubcommand<SettledJobs> {
    private final String participle;

    DeadLetterSubcommand(String verb, String participle, boolean removesJobs) {
      super(verb, removesJobs);
      this.participle = participle;
    }

    @Override
    long countOf(SettledJobs result) {
      return result.count();
    }

    @Override
    String jsonOf(SettledJobs result) {
      return result.json();
    }

    @Override
    void reportChange(SettledJobs result) {
      reportUnreadable(result.unreadable());
      if (hasName() && result.count() == 0) {
        throw CommandFailure.notFound(
            "no job was " + participle + ", because none of the selected ones is a dead letter");
      }
      report("jobs " + participle + ": " + (result.count() - result.filtered()), result.json());
      if (result.filtered() > 0) {
        console().printMessage("jobs removed by the queue's filter: " + result.filtered());
      }
      for (ChangedJobs.Position job : result.unfinished()) {
        console()
            .printMessage(
                "offset %s of %s-%s is not a dead letter, and remains in the queue"
                    .formatted(job.offset(), job.topic(), job.partition()));
      }
    }
  }

  @Command(
      name = "redrive",
      description = {"Requeues dead letters for delivery.", "Stability: stable."})
  static final class JobRedrive extends DeadLetterSubcommand {
    JobRedrive() {
      super("redrive", "requeued", /* removesJobs= */ false);
    }

    @Override
    SettledJobs change(Jobs jobs, JobSelector selector) {
      return jobs.redrive(name, selector);
    }
  }

  @Command(
      name = "discard",
      description = {
        "Discards dead letters, or an event that blocks an ordered queue.",
        "Stability: stable."
      })
  static final class JobDiscard extends DeadLetterSubcommand {
    JobDiscard() {
      super("discard", "discarded", /* removesJobs= */ true);
    }

    @Override
    SettledJobs change(Jobs jobs, JobSelector selector) {
      return jobs.discard(name, selector);
    }
  }
}
