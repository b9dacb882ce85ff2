package io.ottla.http.handler;

import static io.ottla.security.authorization.Action.DESCRIBE;

import io.ottla.http.codec.Fields;
import io.ottla.http.routing.Request;
import io.ottla.http.routing.Route;
import io.ottla.http.wire.response.Reply;
import io.ottla.service.Services;
import io.ottla.service.monitoring.DescribeProblems.ProblemList;
import io.ottla.service.monitoring.HealthProblem;
import io.ottla.service.monitoring.HealthProblem.ResourceType;
import io.ottla.service.monitoring.ProblemScope;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The routes that list what needs attention in a deployment, and what fills its disks. Thread-safe.
 */
public final class ProblemRoutes {
  private final Services services;
  private final Supplier<List<String>> securityWarnings;

  public ProblemRoutes(Services services, Supplier<List<String>> securityWarnings) {
    this.services = services;
    this.securityWarnings = securityWarnings;
  }

  public List<Route> routes() {
    return List.of(
        Route.listing("/problems", this::list).onAnyNode().requires(DESCRIBE),
        Route.listing("/disks", this::disks)
            .onAnyNode()
            .requires(new Route.Permission.AllResources(DESCRIBE)));
  }

  record ProblemListJson(List<HealthProblemJson> problems, int total) {}

  record ResourceJson(String type, Optional<String> cluster, String name) {}

  record HealthProblemJson(
      String code,
      String severity,
      ResourceJson resource,
      String summary,
      Optional<Instant> since,
      String remedy,
      List<String> commands) {
    static HealthProblemJson of(HealthProblem problem) {
      HealthProblem.Resource resource = problem.resource();
      return new HealthProblemJson(
          publicName(problem.kind()),
          publicName(problem.kind().severity()),
          new ResourceJson(publicName(resource.type()), resource.cluster(), resource.name()),
          problem.summary(),
          problem.since(),
          problem.remedy(),
          problem.commands());
    }
  }

  /** {@code GET /problems}: checks the resources that the caller may describe. */
  private Reply list(Request request) {
    Fields fields = request.fields(Set.of("cluster", "type", "name"));
    if (fields.hasText("name", "")) {
      throw fields.invalid("name", "must not be empty");
    }
    var scope = new ProblemScope(fields.text("cluster"), parseType(fields), fields.text("name"));
    ProblemList list =
        services.describeProblems(request.permissions()).list(scope, securityWarnings.get());
    return Reply.json(
        200,
        new ProblemListJson(
            list.problems().stream().map(HealthProblemJson::of).toList(), list.total()));
  }

  /** {@code GET /disks}: measures the data directories of all nodes. */
  private Reply disks(Request request) {
    request.fields(Set.of());
    return Reply.json(200, services.describeDisks().describe());
  }

  private static Optional<ResourceType> parseType(Fields fields) {
    Optional<String> text = fields.text("type");
    List<String> names = Stream.of(ResourceType.values()).map(ProblemRoutes::publicName).toList();
    if (text.isPresent() && !names.contains(text.get())) {
      throw fields.invalid("type", "must be one of " + String.join(", ", names));
    }
    return text.map(name -> ResourceType.valueOf(name.toUpperCase(Locale.ROOT)));
  }

  private static String publicName(Enum<?> constant) {
    return constant.name().toLowerCase(Locale.ROOT);
  }
}
