package io.ottla.cli.offset;

import io.ottla.cli.terminal.AdminCommand;
import io.ottla.cli.terminal.CommandFailure;
import io.ottla.cli.terminal.Console;
import io.ottla.cli.terminal.ExitCode;
import io.ottla.cli.terminal.Names;
import io.ottla.cli.terminal.Table;
import io.ottla.client.TopicPartition;
import io.ottla.client.admin.CommittedOffsets;
import io.ottla.client.admin.OttlaAdmin;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code ./ottla offset commit}. */
@Command(
    name = "commit",
    description = "Commits what a consumer was given so far, or exact offsets of what it has.")
public final class OffsetCommit extends AdminCommand {
  @Option(
      names = "--consumer",
      paramLabel = "ID",
      required = true,
      description = "The consumer's number.")
  private long consumer;

  @Option(
      names = {"-t", "--topic"},
      paramLabel = "TOPIC",
      completionCandidates = Names.Topics.class,
      description = "The topic of --offset.")
  private @Nullable String topic;

  @Option(
      names = "--offset",
      paramLabel = "PARTITION:OFFSET",
      converter = PartitionOffset.OffsetConverter.class,
      description = "The next offset to read of a partition; may be repeated.")
  private List<PartitionOffset> offsets = List.of();

  /** A command that reads from and writes to that console. */
  public OffsetCommit(Console console) {
    super(console);
  }

  @Override
  protected int run(OttlaAdmin admin) {
    if ((topic == null) != offsets.isEmpty()) {
      throw CommandFailure.usage("--topic and --offset belong together");
    }
    CommittedOffsets committed =
        topic == null ? admin.commitOffsets(consumer) : admin.commitOffsets(consumer, exact(topic));
    if (json()) {
      console().line(committed.json());
      return ExitCode.OK;
    }
    Table table = new Table("TOPIC", "PARTITION", "COMMITTED");
    committed
        .offsets()
        .forEach(
            (partition, offset) -> table.row(partition.topic(), partition.partition(), offset));
    table.print(console());
    return ExitCode.OK;
  }

  private Map<TopicPartition, Long> exact(String ofTopic) {
    Map<TopicPartition, Long> exact = new LinkedHashMap<>();
    offsets.forEach(one -> exact.put(new TopicPartition(ofTopic, one.partition()), one.offset()));
    return exact;
  }
}
