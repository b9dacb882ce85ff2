package io.ottla.cli.queue;

import io.ottla.cli.terminal.CommandFailure;
import io.ottla.cli.terminal.Confirmation;
import io.ottla.cli.terminal.LowerCaseEnumConverter;
import io.ottla.cli.terminal.QuantityConverter;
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
import java.util.Locale;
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

  enum State {
    READY,
    SCHEDULED,
    IN_FLIGHT,
    RETRYING,
    BLOCKED,
    UNSCANNED,
    DEAD
  }

  static final class StateConverter extends LowerCaseEnumConverter<State> {
    StateConverter() {
      super(State.class);
    }
  }

  @Command(
      name = "list",
      description = {
        "Lists a queue's jobs in one state, by topic, partition and offset.",
        "Stability: stable."
      })
  static final class JobList extends QueueCommands.QueueSubcommand {
    @Parameters(
        index = "1",
        paramLabel = "STATE",
        converter = StateConverter.class,
        completionCandidates = StateConverter.class,
        description = "One of ${COMPLETION-CANDIDATES}.")
    private State state;

    @Mixin private LimitOption limit;

    @Override
    protected void run(OttlaAdmin admin) {
      Jobs client = admin.jobs(cluster.name());
      String stateName = state.name().toLowerCase(Locale.ROOT);
      List<JobDescription> jobs =
          limit.read(console(), (size, cursor) -> client.list(name, stateName, size, cursor));
      print(jsonList("events", jobs, JobDescription::json), QueueTables.jobs(jobs));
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

    boolean hasSelector() {
      return id != null
          || position.topic != null
          || position.partition != null
          || position.offset != null;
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

    void reportChange(ChangedJobs result) {
      String change = result.dueAt() == null ? "cancelled" : "due at " + result.dueAt();
      for (ChangedJobs.Position job : result.jobs()) {
        console()
            .printMessage(
                "offset %s of %s-%s is %s"
                    .formatted(job.offset(), job.topic(), job.partition(), change));
      }
      reportUnreadable(result.unreadable());
      if (json()) {
        console().printLine(result.json());
      }
    }

    void reportUnreadable(List<ChangedJobs.UnreadableJobs> unreadable) {
      for (ChangedJobs.UnreadableJobs jobs : unreadable) {
        console()
            .printMessage(
                "could not read %s jobs at offsets %s to %s of %s-%s, which may have this id too"
                    .formatted(
                        jobs.count(),
                        jobs.firstOffset(),
                        jobs.lastOffset(),
                        jobs.topic(),
                        jobs.partition()));
      }
    }
  }

  @Command(
      name = "describe",
      description = {"Shows a job's state, value and history.", "Stability: stable."})
  static final class JobDescribe extends JobSubcommand {
    @Override
    protected void run(OttlaAdmin admin) {
      List<JobDescription> jobs = admin.jobs(cluster.name()).describe(name, selector());
      print(
          jsonList("events", jobs, JobDescription::json),
          () -> jobs.forEach(job -> QueueTables.printJob(console(), job)));
    }
  }

  @Command(
      name = "cancel",
      description = {
        "Cancels a job that no worker has, or discards a dead letter.",
        "Stability: stable."
      })
  static final class JobCancel extends JobSubcommand {
    @Mixin private Confirmation confirmation;

    @Override
    protected void run(OttlaAdmin admin) {
      JobSelector selector = selector();
      confirm(confirmation, () -> "cancel this job of queue " + name + "?");
      reportChange(admin.jobs(cluster.name()).cancel(name, selector));
    }
  }

  @Command(
      name = "run-now",
      description = {"Makes a scheduled or retrying job due.", "Stability: stable."})
  static final class JobRunNow extends JobSubcommand {
    @Override
    protected void run(OttlaAdmin admin) {
      reportChange(admin.jobs(cluster.name()).reschedule(name, selector(), Duration.ZERO));
    }
  }

  @Command(
      name = "reschedule",
      description = {"Changes a job's due time.", "Stability: stable."})
  static final class JobReschedule extends JobSubcommand {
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

    @Override
    protected void run(OttlaAdmin admin) {
      Jobs jobs = admin.jobs(cluster.name());
      if (delayMs != null && dueAtMs == null) {
        reportChange(jobs.reschedule(name, selector(), Duration.ofMillis(delayMs)));
      } else if (dueAtMs != null && delayMs == null) {
        reportChange(jobs.reschedule(name, selector(), Instant.ofEpochMilli(dueAtMs)));
      } else {
        throw CommandFailure.usage("specify either --delay or --due-at");
      }
    }
  }

  /** Base class of the subcommands that act on selected dead letters, or on all. */
  abstract static class DeadLetterSubcommand extends JobSubcommand {
    @Option(names = "--all", description = "Select all dead letters of the queue.")
    boolean all;

    @Mixin Confirmation confirmation;

    /** Returns the selector, or null for {@code --all}. */
    @Nullable JobSelector selectorUnlessAll() {
      if (all == hasSelector()) {
        throw CommandFailure.usage(
            "specify one of an id, --topic with --partition and --offset, or --all");
      }
      return all ? null : selector();
    }

    void reportSettled(String verb, SettledJobs result) {
      reportUnreadable(result.unreadable());
      if (!all && result.count() == 0) {
        throw CommandFailure.notFound(
            "no job was " + verb + ", because none of the selected ones is a dead letter");
      }
      report("jobs " + verb + ": " + result.count(), result.json());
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
    @Override
    protected void run(OttlaAdmin admin) {
      JobSelector selector = selectorUnlessAll();
      if (selector == null) {
        confirm(confirmation, () -> "deliver all dead letters of queue " + name + " again?");
      }
      Jobs jobs = admin.jobs(cluster.name());
      reportSettled(
          "requeued", selector == null ? jobs.redriveAll(name) : jobs.redrive(name, selector));
    }
  }

  @Command(
      name = "discard",
      description = {
        "Discards dead letters, or an event that blocks an ordered queue.",
        "Stability: stable."
      })
  static final class JobDiscard extends DeadLetterSubcommand {
    @Override
    protected void run(OttlaAdmin admin) {
      JobSelector selector = selectorUnlessAll();
      confirm(
          confirmation,
          () -> "discard " + (all ? "all dead letters" : "this job") + " of queue " + name + "?");
      Jobs jobs = admin.jobs(cluster.name());
      reportSettled(
          "discarded", selector == null ? jobs.discardAll(name) : jobs.discard(name, selector));
    }
  }
}
