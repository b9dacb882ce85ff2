package io.ottla.http.cluster;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import io.ottla.broker.administer.ClusterDescription;
import io.ottla.broker.host.NotServed;
import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.reply.Reply;
import io.ottla.http.request.Request;
import io.ottla.http.request.RequestHandler;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;

/** {@code GET /cluster}: all clusters, and those on disk that are not served, if any. */
public final class GetClusters implements RequestHandler {
  private final Supplier<List<ClusterDescription>> describe;
  private final Supplier<List<NotServed>> notServed;

  /** The answer. */
  private record Clusters(
      List<ClusterJson> clusters, @JsonInclude(Include.NON_EMPTY) List<Unserved> notServed) {}

  /** A cluster that is on disk, but is not served. */
  private record Unserved(
      String logDirectory,
      @JsonInclude(Include.NON_ABSENT) Optional<String> name,
      String state,
      String reason) {

    static Unserved of(NotServed cluster) {
      return new Unserved(
          cluster.logDirectory(),
          cluster.name(),
          cluster.state().name().toLowerCase(Locale.ROOT),
          cluster.reason());
    }
  }

  /** Creates a handler that calls both functions for each request. */
  public GetClusters(
      Supplier<List<ClusterDescription>> describe, Supplier<List<NotServed>> notServed) {
    this.describe = describe;
    this.notServed = notServed;
  }

  @Override
  public Reply handle(Request request) throws InvalidJsonException {
    request.fields(Set.of());
    return Reply.json(
        200,
        new Clusters(
            describe.get().stream().map(ClusterJson::of).toList(),
            notServed.get().stream().map(Unserved::of).toList()));
  }
}
