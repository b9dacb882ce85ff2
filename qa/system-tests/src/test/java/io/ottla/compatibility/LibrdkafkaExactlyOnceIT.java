package io.ottla.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.testkit.ProducerFaultScenario;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Iterator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests librdkafka's idempotent producer under broker, server and connection failures. See {@link
 * ProducerFaultScenario} for the system properties that lengthen the run.
 */
class LibrdkafkaExactlyOnceIT {
  @TempDir private Path directory;

  @Test
  void faultsCauseNoLossOrDuplicates() throws IOException, InterruptedException {
    try (ProducerFaultScenario scenario = ProducerFaultScenario.start(directory)) {
      String servers = scenario.cluster().bootstrapServers();
      Process process =
          ReferenceClient.python("librdkafka")
              .start("number", servers, ProducerFaultScenario.TOPIC);

      ProducerFaultScenario.Outcome outcome = scenario.run(new ProducerProcess(process));

      String stored =
          ReferenceClient.kcat()
              .run("-b", servers, "-C", "-t", ProducerFaultScenario.TOPIC, "-e", "-q");
      long expected = 0;
      for (Iterator<String> lines = stored.lines().iterator(); lines.hasNext(); expected++) {
        assertThat(Long.parseLong(lines.next())).as("%s", outcome).isEqualTo(expected);
      }
      assertThat(expected).as("%s", outcome).isEqualTo(outcome.sent());
      System.out.println("librdkafka: " + outcome);
    }
  }

  /** A producer subprocess that prints its count of acknowledged records. Thread-safe. */
  private static final class ProducerProcess implements ProducerFaultScenario.Sender {
    private final Process process;
    private final Thread readerThread = new Thread(this::readProgress, "progress-of-librdkafka");
    private volatile long acked;
    private volatile String lastLine = "";

    ProducerProcess(Process process) {
      this.process = process;
      readerThread.start();
    }

    private void readProgress() {
      try (BufferedReader reader = process.inputReader()) {
        for (String line = reader.readLine(); line != null; line = reader.readLine()) {
          lastLine = line;
          if (line.startsWith("acked ")) {
            acked = parseCount(line);
          }
        }
      } catch (IOException e) {
        lastLine = e.toString();
      }
    }

    private static long parseCount(String line) {
      return Long.parseLong(line.substring(line.indexOf(' ') + 1));
    }

    @Override
    public long acked() throws IOException {
      if (!process.isAlive()) {
        throw new IOException("the producer exited early: " + lastLine);
      }
      return acked;
    }

    @Override
    public long finish() throws IOException, InterruptedException {
      process.getOutputStream().close();
      readerThread.join();
      if (process.waitFor() != 0 || !lastLine.startsWith("sent ")) {
        throw new IOException("the producer failed: " + lastLine);
      }
      return parseCount(lastLine);
    }
  }
}
