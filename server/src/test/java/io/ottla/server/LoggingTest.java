package io.ottla.server;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.joran.JoranConfigurator;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.classic.util.LogbackMDCAdapter;
import ch.qos.logback.core.joran.spi.JoranException;
import ch.qos.logback.core.spi.FilterReply;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Map;
import java.util.stream.Stream;
import net.logstash.logback.encoder.LogstashEncoder;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.ResourceLock;
import org.junit.jupiter.api.parallel.Resources;
import org.slf4j.Logger;
import tools.jackson.databind.json.JsonMapper;

class LoggingTest {
  /** A frame in the stack trace of the exception that these tests log. */
  private static final String STACK_FRAME = "LoggingTest.captureLog";

  private static LoggerContext serverContext() throws JoranException {
    // Tests use a quiet logging configuration, so load the server's into a separate context.
    LoggerContext context = new LoggerContext();
    context.setMDCAdapter(new LogbackMDCAdapter());
    JoranConfigurator configurator = new JoranConfigurator();
    configurator.setContext(context);
    configurator.doConfigure(Logging.class.getResource("/logback.xml"));
    return context;
  }

  private static String captureLog(String logger, String message) throws JoranException {
    return captureLog(logger, message, "No space left on device");
  }

  private static String captureLog(String logger, String message, String cause)
      throws JoranException {
    LoggerContext context = serverContext();
    PrintStream originalErr = System.err;
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    System.setErr(new PrintStream(bytes, true, StandardCharsets.UTF_8));
    try {
      context.getLogger(logger).error(message, new IOException(cause));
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

  @Test
  @ResourceLock(Resources.SYSTEM_ERR)
  void requestFromEarlierTermIsNotLoggedButSecondLeaderOfOneTermIs() throws JoranException {
    String logger = "org.apache.ratis.server.RaftServer$Division";
    String prefix = "Failed to recognize 3 as leader for APPEND_ENTRIES since ";
    String earlierTerm = prefix + "peerTerm = 1 < currentTerm = 2";
    String secondLeader = prefix + "current leader is 2 (peerTerm = currentTerm = 2)";

    assertThat(captureLog(logger, earlierTerm)).doesNotContain(earlierTerm);
    assertThat(captureLog(logger, secondLeader)).contains(secondLeader);
  }

  @Test
  @ResourceLock(Resources.SYSTEM_ERR)
  void textOfAClientNeitherControlsTheTerminalNorBeginsALine() throws JoranException {
    String text = "zoë\u009b2J\u001b[0m\u202e\rforged\nforged";

    String output = captureLog("io.ottla.Any", text, text);

    assertThat(output)
        .contains("Any zoë\\u009b2J\\u001b[0m\\u202e | forged | forged\n")
        .contains("IOException: zoë\\u009b2J\\u001b[0m\\u202e\\u000dforged\n\tforged\n\tat ");
  }

  @Test
  void escapedJsonLineHasTheSameValues() {
    var encoder = new EscapingEncoder();
    var json = new LogstashEncoder();
    json.setContext(new LoggerContext());
    json.start();
    encoder.setEncoder(json);
    LoggingEvent event = new LoggingEvent();
    event.setLevel(Level.INFO);
    event.setMDCPropertyMap(Map.of());
    event.setInstant(Instant.EPOCH);
    event.setMessage("a\u009b\n\u007f\udb40\udc01");

    String line = new String(encoder.encode(event), StandardCharsets.UTF_8);

    assertThat(line).matches("[ -~]+\n");
    assertThat(JsonMapper.shared().readTree(line).required("message").asString())
        .isEqualTo(event.getMessage());
  }

  @Test
  void eachProcessPauseIsLoggedOnce() throws JoranException {
    var appender = serverContext().getLogger(Logger.ROOT_LOGGER_NAME).getAppender("STDERR");

    assertThat(
            Stream.of(5_000, 5_002, 4_999, 9_000)
                .map(LoggingTest::pauseReport)
                .map(appender::getFilterChainDecision))
        .containsExactly(
            FilterReply.NEUTRAL, FilterReply.DENY, FilterReply.DENY, FilterReply.NEUTRAL);
  }

  private static LoggingEvent pauseReport(long timeMs) {
    LoggingEvent event = new LoggingEvent();
    event.setLoggerName("org.apache.ratis.util.JvmPauseMonitor");
    event.setMessage("Detected pause in JVM or host machine approximately 0.5s");
    event.setTimeStamp(timeMs);
    return event;
  }
}
