package io.ottla.server;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.filter.Filter;
import ch.qos.logback.core.spi.FilterReply;
import java.util.HashMap;
import java.util.Map;

/**
 * Drops redundant Ratis warnings. Each broker has its own pause monitor, and each follower its own
 * timer, so only the first report of a process pause is logged. A request from an earlier term,
 * which any leader change can cause, is not logged at all. Nor is the state of each follower after
 * a lost leadership. Instantiated by {@code logback.xml}. Thread-safe.
 */
public final class RatisLogFilter extends Filter<ILoggingEvent> {
  /** Reports that are closer together than this are considered to describe the same pause. */
  private static final long SAME_PAUSE_MS = 1_000;

  /** When each logger last reported a pause. Guarded by {@code this}. */
  private final Map<String, Long> lastPauseMs = new HashMap<>();

  @Override
  public FilterReply decide(ILoggingEvent event) {
    if (!event.getLoggerName().startsWith("org.apache.ratis.")) {
      return FilterReply.NEUTRAL;
    }
    String message = String.valueOf(event.getFormattedMessage());
    boolean isPause =
        message.contains("Detected pause in JVM")
            || message.contains("Unexpected long sleep")
            || message.contains("longer than the step-down-threshold");
    boolean isRedundant = isPause ? !recordPause(event) : isRoutine(message);
    return isRedundant ? FilterReply.DENY : FilterReply.NEUTRAL;
  }

  private static boolean isRoutine(String message) {
    return (message.startsWith("Follower ") && message.contains("lastRpcResponseTime="))
        || (message.contains("Failed to recognize") && message.contains(" < currentTerm"));
  }

  /** Returns false if the event's logger has already reported this pause. */
  private synchronized boolean recordPause(ILoggingEvent event) {
    Long lastMs = lastPauseMs.get(event.getLoggerName());
    if (lastMs != null && Math.abs(event.getTimeStamp() - lastMs) < SAME_PAUSE_MS) {
      return false;
    }
    lastPauseMs.put(event.getLoggerName(), event.getTimeStamp());
    return true;
  }
}
