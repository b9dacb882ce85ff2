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
 * librdkafka's idempotent producer while brokers, the server and connections fail. {@link
 * ProducerFaultScenario} names the properties that make this longer.
 */
class LibrdkafkaExactlyOnceIT {
  @TempDir private Path directory;

  @Test
  void faultsLoseAndDoubleNothing() throws IOException, InterruptedException {
    try (ProducerFaultScenario trial = ProducerFaultScenario.start(directory)) {
      String servers = trial.cluster().bootstrapServers();
      Process process =
          Judge.python("librdkafka").start("number", servers, ProducerFaultScenario.TOPIC);

      ProducerFaultScenario.Outcome outcome = trial.run(new Program(process));

      String stored =
          Judge.kcat().run("-b", servers, "-C", "-t", ProducerFaultScenario.TOPIC, "-e", "-q");
      long next = 0;
      for (Iterator<String> lines = stored.lines().iterator(); lines.hasNext(); next++) {
        assertThat(Long.parseLong(lines.next())).as("%s", outcome).isEqualTo(next);
      }
      assertThat(next).as("%s", outcome).isEqualTo(outcome.sent());
      System.out.println("librdkafka: " + outcome);
    }
  }

  /** The producer, a program that says how many records are acknowledged. Thread-safe. */
  private static final class Program implements ProducerFaultScenario.Sender {
    private final Process process;
    private final Thread thread = new Thread(this::listen, "progress-of-librdkafka");
    private volatile long acked;
    private volatile String last = "";

    Program(Process process) {
      this.process = process;
      thread.start();
    }

    private void listen() {
      try (BufferedReader lines = process.inputReader()) {
        for (String line = lines.readLine(); line != null; line = lines.readLine()) {
          last = line;
          if (line.startsWith("acked ")) {
            acked = number(line);
          }
        }
      } catch (IOException e) {
        last = e.toString();
      }
    }

    private static long number(String line) {
      return Long.parseLong(line.substring(line.indexOf(' ') + 1));
    }

    @Override
    public long acked() throws IOException {
      if (!process.isAlive()) {
        throw new IOException("the producer has ended: " + last);
      }
      return acked;
    }

    @Override
    public long finish() throws IOException, InterruptedException {
      process.getOutputStream().close();
      thread.join();
      if (process.waitFor() != 0 || !last.startsWith("sent ")) {
        throw new IOException("the producer has failed: " + last);
      }
      return number(last);
    }
  }
}
