package io.ottla.cli.offset;

import io.ottla.cli.consume.TimeLookup;
import io.ottla.cli.terminal.AdminCommand;
import io.ottla.cli.terminal.ClusterOption;
import io.ottla.cli.terminal.Console;
import io.ottla.cli.terminal.ExitCode;
import io.ottla.cli.terminal.Names;
import io.ottla.cli.terminal.Time;
import io.ottla.client.admin.CommittedOffsets;
import io.ottla.client.admin.OttlaAdmin;
import io.ottla.client.admin.PartitionDescription;
import io.ottla.client.admin.TopicDescription;
import io.ottla.client.reader.OttlaJsonReader;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code ./ottla offset reset}: changes nothing without {@code --execute}. */
@Command(
    name = "reset",
    description = {
      "Sets the commits of a group that nobody uses.",
      "Without --execute it only shows what would change."
    })
public final class OffsetReset extends AdminCommand {
  @Option(
      names = {"-g", "--group"},
      paramLabel = "GROUP",
      completionCandidates = Names.Groups.class,
      required = true,
      description = "The group's name.")
  private String group;

  @Option(
      names = {"-t", "--topic"},
      paramLabel = "TOPIC",
      completionCandidates = Names.Topics.class,
      required = true,
      description = "The topic's name.")
  private String topic;

  @ArgGroup(multiplicity = "1")
  private Target target;

  @Option(names = "--execute", description = "Do it.")
  private boolean execute;

  @Mixin private ClusterOption cluster;

  /** Converts a place to the form that the server takes, in which a time is in milliseconds. */
  static final class ToConverter implements ITypeConverter<String>, Iterable<String> {
    private static final List<String> PLACES = List.of("earliest", "latest");

    @Override
    public String convert(String text) {
      return PLACES.contains(text) ? text : Long.toString(Time.millis(text));
    }

    @Override
    public Iterator<String> iterator() {
      return PLACES.iterator();
    }
  }

  /** The target of the reset: either a place or exact offsets. */
  static final class Target {
    @Option(
        names = "--to",
        paramLabel = "PLACE",
        converter = ToConverter.class,
        completionCandidates = ToConverter.class,
        description = "earliest, latest, or a time such as 2026-01-31 or 2026-01-31T12:00Z.")
    private @Nullable String place;

    @Option(
        names = "--to-offset",
        paramLabel = "PARTITION:OFFSET",
        converter = PartitionOffset.OffsetConverter.class,
        description = "The next offset to read of a partition; may be repeated.")
    private List<PartitionOffset> offsets = List.of();
  }

  /** A command that reads from and writes to that console. */
  public OffsetReset(Console console) {
    super(console);
  }

  @Override
  protected int run(OttlaAdmin admin) {
    TopicDescription described = admin.describeTopic(cluster.name(), topic);
    Map<Integer, Long> from =
        ResetPlan.commits(() -> admin.groupOffsets(cluster.name(), group, topic));
    ResetPlan plan = ResetPlan.of(described, group, from, wanted(described));
    if (!execute) {
      if (json()) {
        console().line(plan.json());
      } else {
        plan.print(console());
      }
      console().flush(); // so that the message comes after the table
      console().say("nothing was changed: --execute does it");
      return ExitCode.OK;
    }
    Map<Integer, Long> exact = new TreeMap<>();
    plan.moves().forEach(move -> exact.put(move.partition(), move.to()));
    CommittedOffsets committed =
        target.place == null
            ? admin.resetOffsets(cluster.name(), group, topic, exact)
            : admin.resetOffsets(cluster.name(), group, topic, target.place);
    if (json()) {
      console().line(committed.json());
    } else {
      Map<Integer, Long> now = new TreeMap<>();
      committed.offsets().forEach((partition, offset) -> now.put(partition.partition(), offset));
      ResetPlan.of(described, group, from, now).print(console());
    }
    return ExitCode.OK;
  }

  private Map<Integer, Long> wanted(TopicDescription described) {
    Map<Integer, Long> wanted = new TreeMap<>();
    if (target.place == null) {
      target.offsets.forEach(one -> wanted.put(one.partition(), one.offset()));
      return wanted;
    }
    switch (target.place) {
      case "earliest" ->
          described.partitions().forEach(p -> wanted.put(p.partition(), p.startOffset()));
      case "latest" ->
          described.partitions().forEach(p -> wanted.put(p.partition(), p.endOffset()));
      default -> {
        long timestampMs = Long.parseLong(target.place);
        try (OttlaJsonReader reader = new OttlaJsonReader(server())) {
          TimeLookup times = new TimeLookup(reader, described);
          for (PartitionDescription one : described.partitions()) {
            wanted.put(one.partition(), times.offsetAt(one.partition(), timestampMs));
          }
        }
      }
    }
    return wanted;
  }
}
