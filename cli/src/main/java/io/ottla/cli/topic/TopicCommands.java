package io.ottla.cli.topic;

import io.ottla.cli.terminal.AdminCommand;
import io.ottla.cli.terminal.ClusterOption;
import io.ottla.cli.terminal.CommandFailure;
import io.ottla.cli.terminal.Completions;
import io.ottla.cli.terminal.ForceOption;
import io.ottla.cli.terminal.JsonObject;
import io.ottla.cli.terminal.NamesOption;
import io.ottla.cli.terminal.PlanOptions;
import io.ottla.cli.terminal.PlanReview;
import io.ottla.cli.terminal.Table;
import io.ottla.client.admin.OttlaAdmin;
import io.ottla.client.admin.RemainingEvents;
import io.ottla.client.admin.Settings;
import io.ottla.client.admin.TopicDescription;
import io.ottla.client.wire.Fields;
import io.ottla.client.wire.Request;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The subcommands of {@code ./ottla topic}. */
@Command(
    name = "topic",
    description = "Manages topics.",
    mixinStandardHelpOptions = true,
    subcommands = {
      TopicCommands.TopicCreate.class,
      TopicCommands.TopicList.class,
      TopicCommands.TopicDescribe.class,
      TopicCommands.TopicAlter.class,
      TopicCommands.TopicDelete.class,
      TopicCommands.TopicDeleteEvents.class,
      ErasureCommands.TopicErase.class,
      ErasureCommands.TopicErasures.class
    })
public final class TopicCommands {
  private TopicCommands() {}

  /** Base class of the subcommands that operate on an existing topic. */
  abstract static class TopicSubcommand extends AdminCommand {
    @Parameters(
        index = "0",
        paramLabel = "TOPIC",
        completionCandidates = Completions.Topics.class,
        description = "Topic name.")
    String name;

    @Mixin ClusterOption cluster;
  }

  @Command(
      name = "create",
      description = {"Creates a topic and waits until it is writable.", "Stability: stable."})
  static final class TopicCreate extends AdminCommand {
    @Parameters(paramLabel = "TOPIC", description = "Topic name.")
    private String name;

    @Option(
        names = "--partitions",
        paramLabel = "N",
        description = "Number of partitions, 1 to 1000. Default: the cluster's setting.")
    private @Nullable Integer partitions;

    @Mixin private TopicSettingOptions options;

    @Mixin private ClusterOption cluster;

    @Override
    protected void run(OttlaAdmin admin) {
      Settings settings = options.addTo(Settings.NONE.with("partitions", partitions), List.of());
      TopicDescription topic = admin.createTopic(cluster.name(), name, settings);
      print(topic.json(), TopicTables.topics(List.of(topic)));
    }
  }

  @Command(
      name = "list",
      description = {"Lists the topics of one or all clusters.", "Stability: stable."})
  static final class TopicList extends AdminCommand {
    @Option(names = "--internal", description = "Include internal topics.")
    private boolean internal;

    @Mixin private NamesOption names;

    @Mixin private ClusterOption cluster;

    @Override
    protected void run(OttlaAdmin admin) {
      List<TopicDescription> topics =
          admin.listTopics(cluster.name()).stream()
              .filter(topic -> internal || !topic.internal())
              .toList();
      List<Fields> others = listUndescribed();
      if (names.isSet(json())) {
        topics.forEach(topic -> console().printLine(topic.name()));
        others.forEach(topic -> console().printLine(topic.text("name")));
        return;
      }
      var document = new JsonObject().putArray("topics", topics, TopicDescription::json);
      if (!others.isEmpty()) {
        document.putArray("other_topics", others, Fields::json);
      }
      print(
          document.toString(),
          () ->
              TopicTables.withTotals(topics, admin.listTopicTotals(cluster.name()), others)
                  .print(console()));
    }

    /** Returns the topics that the caller may read or erase, but not describe. */
    private List<Fields> listUndescribed() {
      Request firstPage = Request.get("topic").query("cluster", cluster.name()).query("limit", 1);
      return transport().call(firstPage, Fields::of).objects("other_topics");
    }
  }

  @Command(
      name = "describe",
      description = {"Shows a topic and its partitions.", "Stability: stable."})
  static final class TopicDescribe extends TopicSubcommand {
    @Override
    protected void run(OttlaAdmin admin) {
      TopicDescription topic = admin.describeTopic(cluster.name(), name);
      print(topic.json(), () -> TopicTables.printDetails(console(), topic));
    }
  }

  @Command(
      name = "alter",
      description = {
        "Changes a topic's settings. Omitted settings keep their values.",
        "Stability: stable."
      })
  static final class TopicAlter extends TopicSubcommand {
    @Option(
        names = "--partitions",
        paramLabel = "N",
        description = "New number of partitions. It can only be increased.")
    private @Nullable Integer partitions;

    @Mixin private TopicSettingOptions options;

    @Option(
        names = "--delete-config",
        paramLabel = "NAME",
        description = "Resets a Kafka topic setting to its default. Repeatable.")
    private List<String> deletedConfigs = new ArrayList<>();

    @Mixin private ForceOption force;
    @Mixin private PlanOptions planOptions;

    @Override
    protected void run(OttlaAdmin admin) {
      Settings changes =
          options.addTo(Settings.NONE.with("partitions", partitions), deletedConfigs);
      if (changes.isEmpty()) {
        throw CommandFailure.usage("specify at least one setting to change for topic " + name);
      }
      reviewNextRequest(PlanReview.ifLossy(planOptions, force));
      TopicDescription topic = admin.alterTopic(cluster.name(), name, force.addTo(changes));
      print(topic.json(), () -> TopicTables.printWithNote(console(), topic));
      if (options.retentionMs != null && options.retentionMs >= 0) {
        console()
            .printMessage(
                "events are deleted a segment at a time, once its newest event has expired");
      }
    }
  }

  @Command(
      name = "delete",
      description = {"Deletes a topic and its events.", "Stability: stable."})
  static final class TopicDelete extends TopicSubcommand {
    @Mixin private ForceOption force;
    @Mixin private PlanOptions planOptions;

    @Override
    protected void run(OttlaAdmin admin) {
      reviewNextRequest(PlanReview.always(planOptions, force));
      admin.deleteTopic(cluster.name(), name, force.isForced());
      report("deleted topic " + name);
    }
  }

  @Command(
      name = "delete-events",
      description = {
        "Deletes all existing events of a topic, or the oldest events of a partition.",
        "Stability: stable."
      })
  static final class TopicDeleteEvents extends TopicSubcommand {
    @Option(
        names = "--partition",
        paramLabel = "N",
        description = "Delete from this partition only.")
    private @Nullable Integer partition;

    @Option(
        names = "--before",
        paramLabel = "OFFSET",
        description = "Delete the events before this offset. Requires --partition.")
    private @Nullable Long beforeOffset;

    @Option(names = "--all", description = "Delete all events of the topic, or of --partition.")
    private boolean all;

    @Mixin private ForceOption force;
    @Mixin private PlanOptions planOptions;

    @Override
    protected void run(OttlaAdmin admin) {
      if (all == (beforeOffset != null)) {
        throw CommandFailure.usage("specify either --partition and --before, or --all");
      }
      if (beforeOffset != null && partition == null) {
        throw CommandFailure.usage(
            "--before requires --partition, because offsets are per partition");
      }
      reviewNextRequest(PlanReview.always(planOptions, force));
      RemainingEvents remaining =
          partition != null && beforeOffset != null
              ? admin.deleteEvents(cluster.name(), name, partition, beforeOffset, force.isForced())
              : admin.deleteAllEvents(cluster.name(), name, partition, force.isForced());
      Table table = new Table("PARTITION", "START", "END");
      for (RemainingEvents.Partition range : remaining.partitions()) {
        table.addRow(range.partition(), range.startOffset(), range.endOffset());
      }
      print(remaining.json(), table);
    }
  }
}
