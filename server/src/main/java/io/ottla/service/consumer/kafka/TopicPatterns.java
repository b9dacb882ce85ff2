package io.ottla.service.consumer.kafka;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.platform.memory.CacheBudget;
import io.ottla.platform.result.ServiceException;
import io.ottla.state.metadata.ClusterView;
import io.ottla.state.metadata.Topic;
import java.util.List;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.regex.MatchResult;

/**
 * Resolves subscription patterns in RE2 syntax (KIP-848) to topic names. A pattern must match the
 * entire name. Internal topics never match. Thread-safe.
 *
 * <p>The cost of RE2 is proportional to the length of the pattern with all counted repetitions
 * expanded, so that length is checked before the pattern is compiled.
 */
public final class TopicPatterns {
  /** The field name reported in the error for an invalid pattern. */
  public static final String FIELD = "pattern";

  private static final int MAX_EXPANDED_LENGTH = 2_000;
  private static final int MAX_CACHE_BYTES = CacheBudget.TOPIC_PATTERNS.bytes();
  private static final int ENTRY_OVERHEAD_BYTES = 200;

  /** Matches a counted repetition and captures its largest count. */
  private static final java.util.regex.Pattern REPETITION =
      java.util.regex.Pattern.compile("\\{(?:\\d+,)?(\\d+),?}");

  /**
   * Caches matches, since every heartbeat resolves the pattern and the members of a group usually
   * use the same one.
   */
  private final Cache<PatternKey, List<String>> cache =
      Caffeine.newBuilder()
          .executor(Runnable::run)
          .maximumWeight(MAX_CACHE_BYTES)
          .<PatternKey, List<String>>weigher((key, names) ->
              ENTRY_OVERHEAD_BYTES + key.pattern().length() + Long.BYTES * names.size())
          .build();

  private record PatternKey(UUID cluster, long appliedIndex, String pattern) {}

  /** Returns the names of the topics that currently match. Rejects an invalid pattern. */
  List<String> matchingTopics(ServingCluster cluster, String pattern) {
    ClusterView view = cluster.view();
    PatternKey key = new PatternKey(cluster.id(), view.appliedIndex(), pattern);
    List<String> cached = cache.getIfPresent(key);
    if (cached != null) {
      return cached;
    }
    Pattern compiled = compile(pattern);
    List<String> names =
        view.topics().stream()
            .filter(topic -> !topic.internal())
            .map(Topic::name)
            .filter(compiled::matches)
            .toList();
    cache.put(key, names);
    return names;
  }

  /** Returns a test for entire names of any kind. Rejects an invalid or too expensive pattern. */
  public static Predicate<String> matcher(String pattern) {
    return compile(pattern)::matches;
  }

  /** Compiles a pattern. Rejects it if it is malformed or would use too much time or memory. */
  static Pattern compile(String pattern) {
    if (pattern.length() > MAX_EXPANDED_LENGTH || expandedLength(pattern) > MAX_EXPANDED_LENGTH) {
      throw invalidPattern(
          "the pattern exceeds %d characters when its repetitions are expanded"
              .formatted(MAX_EXPANDED_LENGTH));
    }
    // RE2/J loops forever when it case-folds certain non-ASCII letters.
    if (pattern.contains("\\x{") || pattern.chars().anyMatch(c -> c > Byte.MAX_VALUE)) {
      throw invalidPattern(
          "the pattern must contain only ASCII characters, like topic names, and no \\x{...}"
              + " escapes");
    }
    try {
      return Pattern.compile(pattern);
    } catch (PatternSyntaxException e) {
      throw invalidPattern("the pattern is not valid RE2 syntax: " + e.getDescription());
    }
  }

  /**
   * Returns an upper bound on the pattern's length with counted repetitions expanded. A repetition
   * that may apply to more than one character is assumed to apply to the entire pattern.
   */
  private static double expandedLength(String pattern) {
    double size = pattern.length();
    double factor = 1;
    for (MatchResult repetition : REPETITION.matcher(pattern).results().toList()) {
      double times = Math.max(1, Double.parseDouble(repetition.group(1)));
      char previous = repetition.start() == 0 ? ')' : pattern.charAt(repetition.start() - 1);
      // 'E' may end an empty \Q\E, in which case the repetition applies to the preceding
      // expression.
      if (previous == ']'
          || previous == '.'
          || (Character.isLetterOrDigit(previous) && previous != 'E')) {
        size += times;
      } else {
        factor *= times;
      }
    }
    return size * factor;
  }

  private static ServiceException invalidPattern(String detail) {
    return ServiceException.invalid(FIELD, detail);
  }
}
