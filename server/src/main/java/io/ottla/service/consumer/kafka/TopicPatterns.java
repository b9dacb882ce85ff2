package io.ottla.service.consumer.kafka;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.state.metadata.ClusterView;
import io.ottla.state.metadata.Topic;
import java.util.List;
import java.util.UUID;
import java.util.regex.MatchResult;

/**
 * Finds the topics whose whole names match a client's pattern, in the syntax of RE2 (KIP-848). The
 * server's own topics never match. Thread-safe.
 *
 * <p>RE2 takes time in proportion to the pattern's size, with all repetitions written out. So this
 * size is bounded before a pattern is compiled.
 */
public final class TopicPatterns {
  /** The field that the refusal of a pattern blames. */
  public static final String FIELD = "pattern";

  private static final int MOST_SIZE = 2_000;
  private static final int MOST_REMEMBERED_BYTES = 1 << 20;
  private static final int ENTRY_BYTES = 200;

  /** A counted repetition, with its largest count as the group. */
  private static final java.util.regex.Pattern COUNT =
      java.util.regex.Pattern.compile("\\{(?:\\d+,)?(\\d+),?}");

  /** Each heartbeat asks again, and all members of a group mostly have one pattern. */
  private final Cache<PatternKey, List<String>> remembered =
      Caffeine.newBuilder()
          .executor(Runnable::run)
          .maximumWeight(MOST_REMEMBERED_BYTES)
          .<PatternKey, List<String>>weigher(
              (asked, names) -> ENTRY_BYTES + asked.pattern().length() + Long.BYTES * names.size())
          .build();

  private record PatternKey(UUID cluster, long appliedIndex, String pattern) {}

  /** Returns the names of the cluster's topics that match now. */
  ServiceResult<List<String>> matches(ServingCluster cluster, String pattern) {
    ClusterView view = cluster.view();
    PatternKey asked = new PatternKey(cluster.id(), view.appliedIndex(), pattern);
    List<String> known = remembered.getIfPresent(asked);
    if (known != null) {
      return ServiceResult.ok(known);
    }
    return compile(pattern)
        .then(
            compiled -> {
              List<String> names =
                  view.topics().stream()
                      .filter(topic -> !topic.internal())
                      .map(Topic::name)
                      .filter(compiled::matches)
                      .toList();
              remembered.put(asked, names);
              return ServiceResult.ok(names);
            });
  }

  /** Returns the pattern, or a refusal if it is wrong or would take too much time or memory. */
  static ServiceResult<Pattern> compile(String pattern) {
    if (pattern.length() > MOST_SIZE || sizeOf(pattern) > MOST_SIZE) {
      return refused(
          "the pattern has more than %d characters with its repetitions".formatted(MOST_SIZE));
    }
    // The library never ends when it looks for the other case of some letters.
    if (pattern.contains("\\x{") || pattern.chars().anyMatch(c -> c > Byte.MAX_VALUE)) {
      return refused("the pattern may have only ASCII, as the names of topics do, and no \\x{...}");
    }
    try {
      return ServiceResult.ok(Pattern.compile(pattern));
    } catch (PatternSyntaxException e) {
      return refused("the pattern is not in the syntax of RE2: " + e.getDescription());
    }
  }

  /**
   * Returns an upper bound of the pattern's length with its repetitions written out. A count that
   * may repeat more than one character is taken to repeat everything.
   */
  private static double sizeOf(String pattern) {
    double size = pattern.length();
    double factor = 1;
    for (MatchResult count : COUNT.matcher(pattern).results().toList()) {
      double times = Math.max(1, Double.parseDouble(count.group(1)));
      char before = count.start() == 0 ? ')' : pattern.charAt(count.start() - 1);
      // Behind \Q\E, which is empty, a count repeats what stands before it.
      if (before == ']' || before == '.' || (Character.isLetterOrDigit(before) && before != 'E')) {
        size += times;
      } else {
        factor *= times;
      }
    }
    return size * factor;
  }

  private static ServiceResult<Pattern> refused(String detail) {
    return ServiceResult.rejected(ServiceError.invalid(FIELD, detail));
  }
}
