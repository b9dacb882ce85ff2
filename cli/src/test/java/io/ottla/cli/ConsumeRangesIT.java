package io.ottla.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cli.Shell.Result;
import io.ottla.client.consumer.ConsumerConfig;
import io.ottla.client.consumer.OttlaConsumer;
import io.ottla.testkit.HangTimeout;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.logging.Logger;
import java.util.logging.SimpleFormatter;
import java.util.logging.StreamHandler;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests time ranges and deleted events with {@code consume} and a real server. */
@Tag("merge")
class ConsumeRangesIT {
  @RegisterExtension static final SharedServer server = new SharedServer();

  @AutoClose private Shell shell;

  @BeforeEach
  void start() throws IOException {
    shell = new Shell().withEnv("OTTLA_URL", server.process().url().toString());
  }

  @Test
  void timeRangeSelectsEventsWhoseTimestampsAreOutOfOrder() {
    run("topic create ranged --retention unlimited");
    publish("ranged", 15, 9, 20, 10, 30, 19);
    String command =
        "consume ranged -o 1970-01-01T00:00:00.010Z --until 1970-01-01T00:00:00.020Z -c 9";

    assertThat(run(command).out()).isEqualTo("15\n10\n19\n");
    assertThat(run(command + " --key k").out()).isEqualTo("15\n10\n19\n");
    assertThat(run("consume ranged --key k --newest-first --until 1970-01-01T00:00:00.015Z").out())
        .isEqualTo("10\n9\n");
  }

  @Test
  void readersThatExpectDeletedEventsAreTold() {
    run("topic create trimmed --retention unlimited");
    publish("trimmed", 0, 1, 2, 3, 4);
    run("consume trimmed --group trimmed-once -c 1");
    run("consume trimmed --group trimmed-follow -c 1");
    run("topic delete-events trimmed --partition 0 --before 4 --yes");
    var told =
        new Result(
            0, "4\n", "ottla: offsets 1 to 3 of trimmed-0 were deleted before they were read\n");

    assertThat(run("consume trimmed --group trimmed-once")).isEqualTo(told);
    assertThat(run("consume trimmed --group trimmed-follow --follow -c 1")).isEqualTo(told);
    assertThat(run("consume trimmed -o 1")).isEqualTo(told);
    assertThat(run("consume trimmed -o 1 --follow -c 1")).isEqualTo(told);
    assertThat(run("consume trimmed")).isEqualTo(new Result(0, "4\n", ""));
  }

  @Test
  void javaConsumerLogsDeletedEvents() {
    run("topic create logged --retention unlimited");
    publish("logged", 0, 1, 2);
    run("consume logged --group logged -c 1");
    run("topic delete-events logged --partition 0 --before 2 --yes");
    var output = new ByteArrayOutputStream();
    var handler = new StreamHandler(output, new SimpleFormatter());
    Logger logger = Logger.getLogger(OttlaConsumer.class.getName());
    logger.addHandler(handler);

    var config = ConsumerConfig.builder(server.process().url().toString()).group("logged");
    try (var consumer = new OttlaConsumer(config.build())) {
      consumer.subscribe("logged");
      assertThat(consumer.poll(HangTimeout.DURATION)).hasSize(1);
    } finally {
      logger.removeHandler(handler);
      handler.close();
    }

    assertThat(output.toString(UTF_8)).contains("offsets 1 to 1 of logged-0 were deleted");
  }

  private void publish(String topic, int... timestampsMs) {
    String events =
        IntStream.of(timestampsMs)
            .mapToObj("{\"key\":\"k\",\"timestamp\":%1$d,\"value\":%1$d}\n"::formatted)
            .collect(Collectors.joining());
    assertThat(shell.runWithInput("", events, "produce", topic, "--from-json").exitCode()).isZero();
  }

  private Result run(String command) {
    Result result = shell.run(command.split(" "));
    assertThat(result.exitCode()).as("%s: %s", command, result).isZero();
    return result;
  }
}
