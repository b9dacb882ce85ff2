package io.ottla.platform.result;

import static java.util.stream.Collectors.joining;

import com.google.common.base.Splitter;
import com.google.common.math.LongMath;
import com.google.common.primitives.Longs;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;

/**
 * What a change would do. Immutable.
 *
 * @param action an imperative phrase, such as {@code delete topic orders}
 * @param confirmation allows this much in a later request; see {@link #isCoveredBy}
 */
public record Plan(
    Optional<String> cluster,
    String action,
    List<Consequence> consequences,
    boolean needsForce,
    String confirmation) {

  /** Creates a plan, without the consequences that affect nothing. */
  public static Plan of(Optional<String> cluster, String action, List<Consequence> candidates) {
    List<Consequence> consequences =
        candidates.stream().filter(each -> each.maxCount() > 0).toList();
    Map<String, Long> limits = new TreeMap<>();
    for (Consequence each : consequences) {
      limits.merge(keyOf(each), each.maxCount(), LongMath::saturatedAdd);
    }
    // The server keeps no plans, so a confirmation carries its limits: ACTION.KEY-COUNT.KEY-COUNT
    String confirmation =
        Integer.toHexString(Objects.hash(cluster.orElse(""), action))
            + limits.entrySet().stream()
                .map(limit -> "." + limit.getKey() + "-" + limit.getValue())
                .collect(joining());
    return new Plan(
        cluster,
        action,
        consequences,
        consequences.stream().anyMatch(Consequence::needsForce),
        confirmation);
  }

  /** Returns the first consequence of a kind. */
  public Optional<Consequence> find(Consequence.Kind kind) {
    return consequences.stream().filter(each -> each.kind() == kind).findFirst();
  }

  private static String keyOf(Consequence consequence) {
    return consequence.kind().text() + (consequence.needsForce() ? "_forced" : "");
  }

  /**
   * Returns whether an earlier plan's confirmation allows this one. It does if it is for the same
   * action, has shown each kind of loss and any failure to count, and no {@linkplain
   * Consequence.Kind#isBounded bounded} count has grown. It is no credential, since whoever may
   * confirm a change may also force it.
   */
  boolean isCoveredBy(String earlier) {
    List<String> parts = Splitter.on('.').splitToList(earlier);
    Map<String, Long> remaining = new HashMap<>();
    for (String part : parts.subList(1, parts.size())) {
      int dash = part.indexOf('-');
      Long limit = Longs.tryParse(part.substring(dash + 1));
      if (dash > 0 && limit != null) {
        remaining.put(part.substring(0, dash), limit);
      }
    }
    for (Consequence each : consequences) {
      boolean isBounded = each.kind().isBounded();
      boolean isLoss =
          isBounded
              || each.needsForce()
              || each.kind() == Consequence.Kind.EVENTS_DELETED
              || each.kind() == Consequence.Kind.MAJORITY_LOST
              || each.kind() == Consequence.Kind.NOT_COUNTED;
      if ((isLoss && !remaining.containsKey(keyOf(each)))
          || (isBounded && remaining.merge(keyOf(each), -each.maxCount(), Long::sum) < 0)) {
        return false;
      }
    }
    return (confirmation + ".").startsWith(parts.getFirst() + ".");
  }
}
