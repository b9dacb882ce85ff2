package io.ottla.content;

import io.ottla.content.Filter.Verdict;
import java.util.List;
import java.util.Optional;

/**
 * Selects the events of one read: those that the principal may see and that match the request's
 * filter. Immutable.
 *
 * <p>The requested filter is evaluated only on events that the principal may see. Neither its
 * errors nor its running time can therefore depend on other events.
 *
 * @param granted the filters of the principal's read grants, of which one must match. Absent if it
 *     may see all events
 * @param requested the client's own filter
 */
public record ReadFilter(Optional<List<Filter>> granted, Optional<Filter> requested)
    implements EventPredicate {
  /** Selects every event. */
  public static final ReadFilter NONE = of(Optional.empty());

  /** Returns the filter for a principal that may see all events. */
  public static ReadFilter of(Optional<Filter> requested) {
    return new ReadFilter(Optional.empty(), requested);
  }

  /** Returns the estimated heap size of the requested filter. Those of grants are shared. */
  public int memoryBytes() {
    return requested.map(Filter::memoryBytes).orElse(0);
  }

  /** Returns whether there is nothing to evaluate. */
  public boolean selectsAll() {
    return granted.isEmpty() && requested.isEmpty();
  }

  @Override
  public Verdict evaluate(EventContent event) {
    if (granted.isPresent() && !matchesAny(granted.get(), event)) {
      return Verdict.NO_MATCH;
    }
    return requested.isPresent() ? requested.get().evaluate(event) : Verdict.MATCH;
  }

  private static boolean matchesAny(List<Filter> filters, EventContent event) {
    for (Filter filter : filters) {
      if (filter.evaluate(event) == Verdict.MATCH) {
        return true;
      }
    }
    return false;
  }

  @Override
  public RequiredEqualities requiredEqualities() {
    return granted
        .map(List::stream)
        .orElseGet(requested::stream)
        .map(Filter::requiredEqualities)
        .reduce(RequiredEqualities::or)
        .orElse(RequiredEqualities.NONE);
  }
}
