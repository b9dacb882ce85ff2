package io.ottla.http.page;

import io.ottla.broker.administer.ClusterDescription;
import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.reply.Reply;
import io.ottla.http.request.Request;
import io.ottla.http.request.RequestHandler;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;

/**
 * {@code GET /}: describes the server, its state and its main paths in text. Browsers get the
 * console instead.
 */
public final class GetHome implements RequestHandler {
  private static final String WHAT =
      "This is Ottla: a replicated, partitioned log that is spoken to over plain HTTP.";

  /** The paths that need no parameters, each with a description of its answer. */
  private static final String[][] PATHS = {
    {"/console", "all of this in a browser"},
    {"/docs", "every request, to read about and to try"},
    {"/openapi.yaml", "the same for programs, in OpenAPI 3.1"},
    {"/cluster", "clusters and their brokers"},
    {"/topic", "topics, their partitions and replicas"},
    {"/group", "consumer groups"},
    {"/health/ready", "whether everything is served, and what is missing"},
  };

  private static final String MORE =
      "GET /events?topic=NAME&partition=0 reads, POST /events publishes; /docs has it all.";

  private final Supplier<List<ClusterDescription>> clusters;
  private final Supplier<List<String>> reasonsNotReady;

  /** Creates a handler that calls both functions for each request. */
  public GetHome(
      Supplier<List<ClusterDescription>> clusters, Supplier<List<String>> reasonsNotReady) {
    this.clusters = clusters;
    this.reasonsNotReady = reasonsNotReady;
  }

  @Override
  public Reply handle(Request request) throws InvalidJsonException {
    request.fields(Set.of());
    return Reply.text(text(state()));
  }

  private String state() {
    List<String> reasons = reasonsNotReady.get();
    List<String> names = clusters.get().stream().map(ClusterDescription::name).toList();
    String served =
        names.isEmpty()
            ? "It has no cluster yet: POST /cluster makes one."
            : "It serves " + String.join(", ", names) + ".";
    return reasons.isEmpty() ? served : served + " Not ready: " + String.join("; ", reasons) + ".";
  }

  private static String text(String state) {
    StringBuilder text = new StringBuilder(WHAT + "\n" + state + "\n\n");
    for (String[] path : PATHS) {
      text.append("  %-15s%s%n".formatted(path[0], path[1]));
    }
    return text.append("\n").append(MORE).append("\n").toString();
  }
}
