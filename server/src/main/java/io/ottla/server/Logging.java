package io.ottla.server;

import ch.qos.logback.classic.AsyncAppender;
import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.encoder.PatternLayoutEncoder;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.Appender;
import ch.qos.logback.core.ConsoleAppender;
import ch.qos.logback.core.OutputStreamAppender;
import ch.qos.logback.core.encoder.Encoder;
import ch.qos.logback.core.rolling.RollingFileAppender;
import ch.qos.logback.core.rolling.SizeAndTimeBasedRollingPolicy;
import ch.qos.logback.core.util.FileSize;
import io.ottla.http.server.AccessLog;
import io.ottla.security.audit.AuditLog;
import io.ottla.server.config.Configuration;
import io.ottla.server.config.InvalidConfigurationException;
import io.ottla.server.config.Setting;
import io.ottla.server.config.Settings;
import io.ottla.server.config.Settings.LogFormat;
import io.ottla.server.config.Settings.LogLevel;
import java.util.Iterator;
import java.util.logging.LogManager;
import net.logstash.logback.composite.loggingevent.LoggingEventPatternJsonProvider;
import net.logstash.logback.encoder.LogstashEncoder;
import net.logstash.logback.fieldnames.LogstashCommonFieldNames;
import net.logstash.logback.fieldnames.LogstashFieldNames;
import org.slf4j.LoggerFactory;
import org.slf4j.bridge.SLF4JBridgeHandler;

/**
 * Applies the logging settings on top of the defaults in {@code logback.xml}. Used once, by the
 * main thread.
 */
final class Logging {
  private static final String OTTLA_LOGGER = "io.ottla";

  /** The setting value that disables a log. */
  private static final String OFF = "off";

  /** The appender in {@code logback.xml} that truncates messages and omits stack traces. */
  private static final String BRIEF_APPENDER = "STDERR_WITHOUT_TRACES";

  private static final String ACCESS_PATTERN =
      "%d{yyyy-MM-dd'T'HH:mm:ss.SSS,UTC}Z %-5level %logger %kvp{NONE}%n";

  private static final String AUDIT_PATTERN = ACCESS_PATTERN.replace("%logger", "%logger %msg");

  /** The maximum number of queued access log lines. Further lines are dropped. */
  private static final int ACCESS_LOG_QUEUE_SIZE = 8_192;

  private static final String MAX_FILE_SIZE = "100MB";

  /**
   * The limit on the total size of a log's files. Logback enforces it only if a maximum age is also
   * set.
   */
  private static final String MAX_TOTAL_SIZE = "1GB";

  private static final int MAX_HISTORY_DAYS = 365;

  private final LoggerContext context = (LoggerContext) LoggerFactory.getILoggerFactory();
  private final Configuration configuration;

  private Logging(Configuration configuration) {
    this.configuration = configuration;
  }

  /** Configures logging, and redirects {@code java.util.logging} output of libraries to SLF4J. */
  static void install(Configuration configuration) throws InvalidConfigurationException {
    LogManager.getLogManager().reset();
    SLF4JBridgeHandler.install();
    Logging logging = new Logging(configuration);
    logging.configureLevels();
    logging.configureFormat();
    logging.configureAccessLog();
    logging.configureAuditLog();
  }

  /** Flushes and stops all appenders. Nothing is logged afterwards. */
  static void shutDown() {
    ((LoggerContext) LoggerFactory.getILoggerFactory()).stop();
  }

  private void configureLevels() {
    Level level = toLogbackLevel(configuration.get(Settings.LOG_LEVEL));
    context.getLogger(OTTLA_LOGGER).setLevel(level);
    // Libraries log at WARN, or at the configured level if that is less verbose.
    context
        .getLogger(Logger.ROOT_LOGGER_NAME)
        .setLevel(level.isGreaterOrEqual(Level.WARN) ? level : Level.WARN);
    configuration
        .find(Settings.LOG_LEVELS)
        .ifPresent(levels ->
            levels.forEach((name, loggerLevel) ->
                context.getLogger(name).setLevel(toLogbackLevel(loggerLevel))));
  }

  private static Level toLogbackLevel(LogLevel level) {
    return Level.toLevel(level.name());
  }

  private void configureFormat() {
    if (configuration.get(Settings.LOG_FORMAT) == LogFormat.JSON) {
      for (Logger logger : context.getLoggerList()) {
        Iterator<Appender<ILoggingEvent>> appenders = logger.iteratorForAppenders();
        while (appenders.hasNext()) {
          if (appenders.next() instanceof OutputStreamAppender<ILoggingEvent> appender) {
            appender.setEncoder(jsonEncoder(appender.getName().equals(BRIEF_APPENDER)));
          }
        }
      }
    }
  }

  private void configureAccessLog() throws InvalidConfigurationException {
    if (configuration.get(Settings.LOG_ACCESS).equals(OFF)) {
      return;
    }
    OutputStreamAppender<ILoggingEvent> appender =
        createAppender(Settings.LOG_ACCESS, ACCESS_PATTERN);
    // Requests must never block on writing the access log.
    AsyncAppender asyncAppender = new AsyncAppender();
    asyncAppender.setContext(context);
    asyncAppender.setQueueSize(ACCESS_LOG_QUEUE_SIZE);
    asyncAppender.setDiscardingThreshold(0);
    asyncAppender.setNeverBlock(true);
    asyncAppender.addAppender(appender);
    asyncAppender.start();
    attachAppender(AccessLog.LOGGER, asyncAppender);
  }

  /**
   * Configures the audit log. It is synchronous: an audited request blocks until its line is
   * written.
   */
  private void configureAuditLog() throws InvalidConfigurationException {
    if (configuration.get(Settings.LOG_AUDIT).equals(OFF)) {
      context.getLogger(AuditLog.LOGGER).setLevel(Level.OFF);
    } else {
      attachAppender(AuditLog.LOGGER, createAppender(Settings.LOG_AUDIT, AUDIT_PATTERN));
    }
  }

  private void attachAppender(String loggerName, Appender<ILoggingEvent> appender) {
    Logger logger = context.getLogger(loggerName);
    logger.setAdditive(false);
    logger.addAppender(appender);
    logger.setLevel(Level.INFO);
  }

  /**
   * Creates and starts an appender for the destination in the setting: standard error or a file.
   */
  private OutputStreamAppender<ILoggingEvent> createAppender(
      Setting<String> setting, String pattern) throws InvalidConfigurationException {
    String target = configuration.get(setting);
    OutputStreamAppender<ILoggingEvent> appender =
        target.equals("log") ? consoleAppender() : fileAppender(target);
    appender.setContext(context);
    appender.setEncoder(encoder(pattern));
    appender.start();
    if (!appender.isStarted()) {
      throw configuration.invalidValue(setting, target + " is not writable");
    }
    return appender;
  }

  private static OutputStreamAppender<ILoggingEvent> consoleAppender() {
    ConsoleAppender<ILoggingEvent> appender = new ConsoleAppender<>();
    appender.setTarget("System.err");
    return appender;
  }

  /** Returns a file appender that rolls over daily and at the maximum file size. */
  private OutputStreamAppender<ILoggingEvent> fileAppender(String name) {
    RollingFileAppender<ILoggingEvent> appender = new RollingFileAppender<>();
    appender.setContext(context);
    appender.setFile(name);
    SizeAndTimeBasedRollingPolicy<ILoggingEvent> policy = new SizeAndTimeBasedRollingPolicy<>();
    policy.setContext(context);
    policy.setParent(appender);
    policy.setFileNamePattern(name + ".%d{yyyy-MM-dd}.%i");
    policy.setMaxFileSize(FileSize.valueOf(MAX_FILE_SIZE));
    policy.setTotalSizeCap(FileSize.valueOf(MAX_TOTAL_SIZE));
    policy.setMaxHistory(MAX_HISTORY_DAYS);
    policy.start();
    appender.setRollingPolicy(policy);
    return appender;
  }

  /**
   * Returns an encoder that writes one JSON object per line, with an event's key-value pairs as
   * fields.
   *
   * @param isBrief whether to truncate long messages and omit stack traces
   */
  private Encoder<ILoggingEvent> jsonEncoder(boolean isBrief) {
    LogstashFieldNames fields = new LogstashFieldNames();
    fields.setVersion(LogstashCommonFieldNames.IGNORE_FIELD_INDICATOR);
    fields.setLevelValue(LogstashCommonFieldNames.IGNORE_FIELD_INDICATOR);
    LogstashEncoder encoder = new LogstashEncoder();
    encoder.setContext(context);
    encoder.setFieldNames(fields);
    encoder.setTimeZone("UTC");
    if (isBrief) {
      fields.setMessage(LogstashCommonFieldNames.IGNORE_FIELD_INDICATOR);
      fields.setStackTrace(LogstashCommonFieldNames.IGNORE_FIELD_INDICATOR);
      LoggingEventPatternJsonProvider truncatedMessage = new LoggingEventPatternJsonProvider();
      truncatedMessage.setContext(context);
      truncatedMessage.setPattern("{\"message\":\"%.-300msg\"}");
      encoder.addProvider(truncatedMessage);
    }
    return startEscaping(encoder);
  }

  /**
   * Returns a JSON encoder if that format is configured, and otherwise a text encoder with the
   * given pattern.
   */
  private Encoder<ILoggingEvent> encoder(String pattern) {
    if (configuration.get(Settings.LOG_FORMAT) == LogFormat.JSON) {
      return jsonEncoder(false);
    }
    PatternLayoutEncoder encoder = new PatternLayoutEncoder();
    encoder.setContext(context);
    encoder.setPattern(pattern);
    return startEscaping(encoder);
  }

  private static Encoder<ILoggingEvent> startEscaping(Encoder<ILoggingEvent> encoder) {
    encoder.start();
    EscapingEncoder escaping = new EscapingEncoder();
    escaping.setEncoder(encoder);
    return escaping;
  }
}
