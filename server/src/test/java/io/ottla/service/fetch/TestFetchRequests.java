package io.ottla.service.fetch;

import io.ottla.service.fetch.reader.ReadLimits;
import io.ottla.state.group.model.StartFrom;
import java.util.Optional;

/** Builds fetch requests for tests. */
public final class TestFetchRequests {
  private TestFetchRequests() {}

  /** Returns a request with a start and limits, and no other option. */
  public static FetchRequest of(
      Optional<String> cluster,
      String topic,
      int partition,
      Optional<Long> offset,
      Optional<StartFrom> from,
      ReadLimits limits) {
    return new FetchRequest(
        cluster,
        topic,
        Optional.empty(),
        partition,
        offset,
        from,
        Optional.empty(),
        Optional.empty(),
        limits,
        Optional.empty());
  }
}
