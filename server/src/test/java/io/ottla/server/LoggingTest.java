package io.ottla.server;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.joran.JoranConfigurator;
import ch.qos.logback.classic.util.LogbackMDCAdapter;
import ch.qos.logback.core.joran.spi.JoranException;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.ResourceLock;
import org.junit.jupiter.api.parallel.Resources;

class LoggingTest {
  /** A frame in the stack trace of the exception that these tests log. */
  private static final String STACK_FRAME = "LoggingTest.captureLog";

  private static String captureLog(String logger, String message) throws JoranException {
    // Tests use a quiet logging configuration, so load the server's into a separate context.
    LoggerContext context = new LoggerContext();
    context.setMDCAdapter(new LogbackMDCAdapter());
    JoranConfigurator configurator = new JoranConfigurator();
    configurator.setContext(context);
    configurator.doConfigure(Logging.class.getResource("/logback.xml"));
    PrintStream originalErr = System.err;
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    System.setErr(new PrintStream(bytes, true, StandardCharsets.UTF_8));
    try {
      context.getLogger(logger).error(message, new IOException("No space left on device"));
    } finally {
      System.setErr(originalErr);
    }
    return bytes.toString(StandardCharsets.UTF_8);
  }

  @Test
  @ResourceLock(Resources.SYSTEM_ERR)
  void journalWriteFailureIsLoggedAsOneShortLine() throws JoranException {
    String output =
        captureLog("org.apache.ratis.server.raftlog.RaftLog", "entry 7: " + "x".repeat(5_000));

    // Other threads may write to stderr concurrently.
    assertThat(output.lines().filter(line -> line.contains("entry 7: xxx")))
        .singleElement()
        .asString()
        .hasSizeLessThan(400);
    assertThat(output).doesNotContain(STACK_FRAME);
  }

  @Test
  @ResourceLock(Resources.SYSTEM_ERR)
  void brokerFailureIsLoggedWithStackTrace() throws JoranException {
    assertThat(captureLog("io.ottla.replication.RaftBroker", "broker failed"))
        .contains("broker failed", "No space left on device", STACK_FRAME);
  }
}
