package io.ottla.state.transaction;

import io.ottla.state.limit.StateKind;
import io.ottla.state.limit.UsageCounter;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.regex.Pattern;

/**
 * Orders the transactional ids without an open transaction for eviction. Not thread-safe.
 *
 * <p>The next id to evict is the oldest one in the largest series of the largest owner. A
 * <i>series</i> consists of the ids whose names differ only in numbers and UUIDs, such as Flink's
 * {@code prefix-subtask-checkpoint}. An application that keeps generating ids therefore evicts its
 * own, even if it shares its owner with others, as all clients do without authentication.
 *
 * <p>All small series of an owner count as one. Otherwise, ids with unrelated names would never be
 * evicted while any series is larger, and would leave no space for an active application.
 *
 * <p>Invariant: the order depends only on the set of ids, so a restored replica evicts the same ids
 * as one that applied every entry.
 */
final class FinishedIds {
  /** Matches a UUID, a long hexadecimal number, a number between separators, or a final number. */
  private static final Pattern GENERATED_PART =
      Pattern.compile(
          "\\p{XDigit}{8}(-\\p{XDigit}{4}){3}-\\p{XDigit}{12}"
              + "|\\p{XDigit}{16,}"
              + "|(?<!\\p{Alnum})\\d++(?!\\p{Alnum})"
              + "|\\d++$");

  /** The maximum number of ids in a small series. */
  private static final int SMALL_SERIES = 8;

  private static final Comparator<TransactionalId> OLDEST_FIRST =
      Comparator.comparingLong(TransactionalId::phaseStartMs).thenComparing(TransactionalId::name);
  private static final Comparator<Series> LARGEST_FIRST =
      Comparator.<Series>comparingInt(series -> series.ids.size())
          .reversed()
          .thenComparing(series -> series.ids.first(), OLDEST_FIRST);

  private final UsageCounter usage = new UsageCounter(StateKind.TRANSACTIONAL_IDS);
  private final Map<String, OwnedSeries> byOwner = new HashMap<>();

  private static final class Series {
    final NavigableSet<TransactionalId> ids = new TreeSet<>(OLDEST_FIRST);
  }

  /** The non-empty series of one owner. */
  private static final class OwnedSeries {
    final Map<String, Series> byPattern = new HashMap<>();
    final NavigableSet<Series> large = new TreeSet<>(LARGEST_FIRST);
    final NavigableSet<TransactionalId> idsOfSmallSeries = new TreeSet<>(OLDEST_FIRST);

    void index(Series series) {
      if (series.ids.size() > SMALL_SERIES) {
        large.add(series);
      } else {
        idsOfSmallSeries.addAll(series.ids);
      }
    }

    void unindex(Series series) {
      if (series.ids.size() > SMALL_SERIES) {
        large.remove(series);
      } else {
        series.ids.forEach(idsOfSmallSeries::remove);
      }
    }

    TransactionalId nextToEvict() {
      return large.isEmpty() || large.first().ids.size() < idsOfSmallSeries.size()
          ? idsOfSmallSeries.first()
          : large.first().ids.first();
    }
  }

  UsageCounter usage() {
    return usage;
  }

  void add(TransactionalId id) {
    updateSeries(id, series -> series.ids.add(id));
    usage.add(id.owner().id(), id.heapBytes());
  }

  /** Removes an id, which must have been added. */
  void remove(TransactionalId id) {
    updateSeries(id, series -> series.ids.remove(id));
    usage.add(id.owner().id(), -id.heapBytes());
  }

  private void updateSeries(TransactionalId id, Consumer<Series> update) {
    OwnedSeries owned = byOwner.computeIfAbsent(id.owner().id(), _ -> new OwnedSeries());
    String pattern = GENERATED_PART.matcher(id.name()).replaceAll("#");
    Series series = owned.byPattern.computeIfAbsent(pattern, _ -> new Series());
    owned.unindex(series);
    update.accept(series);
    if (series.ids.isEmpty()) {
      owned.byPattern.remove(pattern);
    } else {
      owned.index(series);
    }
    if (owned.byPattern.isEmpty()) {
      byOwner.remove(id.owner().id());
    }
  }

  /** Returns the id to evict next, or empty if there are none. */
  Optional<TransactionalId> nextToEvict() {
    return usage
        .largestHolder()
        .map(owner -> Objects.requireNonNull(byOwner.get(owner)).nextToEvict());
  }
}
