package io.ottla.service.webhook.incoming;

import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The outcomes of requests to one incoming webhook. Immutable.
 *
 * @param accepted the number of requests that stored at least one event
 * @param repeated the number of successful requests that had no new event
 * @param lastAcceptedAtMs the wall-clock time of the latest successful request, or 0
 * @param rejections the latest rejection for each reason, newest first. A sender without the secret
 *     can cause only a few different reasons, and so cannot evict all others
 */
public record RequestSummary(
    long accepted,
    long repeated,
    long rejected,
    long lastAcceptedAtMs,
    List<Rejection> rejections) {
  /** The maximum number of retained rejections. */
  public static final int MAX_REJECTIONS = 10;

  /** The summary of no requests. */
  public static final RequestSummary EMPTY = new RequestSummary(0, 0, 0, 0, List.of());

  /** An error response, and its wall-clock time. */
  public record Rejection(long timeMs, int status, String code, String detail) {}

  /**
   * Combines two summaries. Among rejections with equal times, those of {@code later} are first.
   */
  RequestSummary plus(RequestSummary later) {
    Map<String, Rejection> byReason = new LinkedHashMap<>();
    Stream.concat(later.rejections.stream(), rejections.stream())
        .sorted(Comparator.comparingLong(Rejection::timeMs).reversed())
        .forEachOrdered(rejection -> byReason.putIfAbsent(rejection.detail(), rejection));
    return new RequestSummary(
        accepted + later.accepted,
        repeated + later.repeated,
        rejected + later.rejected,
        Math.max(lastAcceptedAtMs, later.lastAcceptedAtMs),
        byReason.values().stream().limit(MAX_REJECTIONS).toList());
  }

  RequestSummary limit(int maxRejections) {
    return new RequestSummary(
        accepted,
        repeated,
        rejected,
        lastAcceptedAtMs,
        rejections.stream().limit(maxRejections).toList());
  }
}
