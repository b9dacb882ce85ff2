package io.ottla.testkit.openapi;

import io.ottla.testkit.openapi.ApiRequest.Field;
import io.ottla.testkit.openapi.ApiRequest.Location;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.random.RandomGenerator;
import tools.jackson.databind.JsonNode;

/**
 * Generates requests from an OpenAPI description: its examples, and single-field mutations of a
 * request. Immutable.
 */
public final class RequestGenerator {
  private static final String UNKNOWN_FIELD = "no_such_field";

  private final ApiDescription api;
  private final SchemaValues values;
  private final Set<String> expensiveFields;

  /**
   * Creates a generator.
   *
   * @param expensiveFields fields that are not mutated to other valid values, because those could
   *     keep the server busy for a long time
   */
  public RequestGenerator(ApiDescription api, Set<String> expensiveFields) {
    this.api = api;
    this.values = new SchemaValues(api);
    this.expensiveFields = Set.copyOf(expensiveFields);
  }

  /** The kind of a mutation. */
  public enum Kind {
    /** A field is set to another value that its schema allows. */
    ALLOWED,
    /** A field is set to a value that violates its schema. */
    FORBIDDEN,
    /** A required field is missing. */
    MISSING,
    /** An undeclared field is added. */
    UNKNOWN,
    /** A query or body field occurs twice. */
    DUPLICATE
  }

  /**
   * A request that differs from the original in one field.
   *
   * @param field the name of the mutated field
   */
  public record Mutation(Kind kind, String field, ApiRequest request) {
    @Override
    public String toString() {
      return kind.name().toLowerCase(Locale.ROOT) + " " + field + ": " + request;
    }
  }

  /** The declaration of a parameter or body field. */
  private record FieldSpec(Location location, String name, boolean required, JsonNode schema) {}

  /** Returns the operation's example requests; never empty. */
  public List<ApiRequest> examples(Operation operation) {
    ApiRequest base = new ApiRequest(operation, List.of(), List.of(), List.of(), "", List.of(), "");
    for (Parameter parameter : operation.parameters()) {
      String example = parameter.example();
      if (example != null) {
        base = base.withAdded(locationOf(parameter), parameter.name(), example);
      }
    }
    List<ApiRequest> examples = new ArrayList<>();
    for (Map.Entry<String, JsonNode> body : operation.bodies().entrySet()) {
      JsonNode content = body.getValue();
      ApiRequest baseWithQuery = withQuery(base, content.path("x-example-query"));
      for (JsonNode example : content.path("examples")) {
        examples.add(withBody(baseWithQuery, body.getKey(), example.required("value")));
      }
      if (content.has("example")) {
        examples.add(withBody(baseWithQuery, body.getKey(), content.get("example")));
      }
    }
    if (examples.isEmpty()) {
      examples.add(base);
    }
    for (JsonNode query : operation.queries()) {
      examples.add(withQuery(base, query));
    }
    return examples;
  }

  private static ApiRequest withQuery(ApiRequest request, JsonNode query) {
    ApiRequest result = request;
    for (Map.Entry<String, JsonNode> parameter : query.properties()) {
      result = result.with(Location.QUERY, parameter.getKey(), parameter.getValue().asString());
    }
    return result;
  }

  private static ApiRequest withBody(ApiRequest request, String type, JsonNode body) {
    List<Field> members = new ArrayList<>();
    if (body.isObject()) {
      body.forEachEntry((name, value) -> members.add(new Field(name, value.toString())));
    }
    return new ApiRequest(
        request.operation(),
        request.path(),
        request.query(),
        request.headers(),
        type,
        members,
        body.isObject() ? "" : body.asString());
  }

  private static Location locationOf(Parameter parameter) {
    return Location.valueOf(parameter.in().toUpperCase(Locale.ROOT));
  }

  private List<FieldSpec> fieldSpecs(ApiRequest request) {
    List<FieldSpec> specs = new ArrayList<>();
    for (Parameter parameter : request.operation().parameters()) {
      specs.add(
          new FieldSpec(
              locationOf(parameter), parameter.name(), parameter.required(), parameter.schema()));
    }
    if (request.mediaType().equals(ApiRequest.JSON) && request.rawBody().isEmpty()) {
      JsonNode schema =
          api.resolve(request.operation().bodies().get(ApiRequest.JSON).required("schema"));
      List<String> required = new ArrayList<>();
      schema.path("required").forEach(name -> required.add(name.asString()));
      schema
          .required("properties")
          .forEachEntry((name, member) ->
              specs.add(new FieldSpec(Location.BODY, name, required.contains(name), member)));
    }
    return specs;
  }

  /** Returns all single-field mutations of the request. */
  public List<Mutation> mutations(ApiRequest request) {
    List<Mutation> mutations = new ArrayList<>();
    for (FieldSpec spec : fieldSpecs(request)) {
      mutations.addAll(mutations(request, spec));
    }
    mutations.addAll(unknownFieldMutations(request));
    return mutations;
  }

  /** Returns a random mutation of a randomly chosen field, or empty if that field has none. */
  public Optional<Mutation> randomMutation(ApiRequest request, RandomGenerator random) {
    List<FieldSpec> specs = fieldSpecs(request);
    int chosen = random.nextInt(specs.size() + 1);
    List<Mutation> mutations =
        chosen == specs.size()
            ? unknownFieldMutations(request)
            : mutations(request, specs.get(chosen));
    return mutations.isEmpty()
        ? Optional.empty()
        : Optional.of(mutations.get(random.nextInt(mutations.size())));
  }

  private static List<Mutation> unknownFieldMutations(ApiRequest request) {
    List<Mutation> mutations = new ArrayList<>();
    // Confluent's API and incoming webhooks allow unknown query parameters.
    String path = request.operation().path();
    if (!path.startsWith("/registry/") && !path.startsWith("/ingest/")) {
      mutations.add(
          new Mutation(
              Kind.UNKNOWN, UNKNOWN_FIELD, request.withAdded(Location.QUERY, UNKNOWN_FIELD, "1")));
    }
    if (request.mediaType().equals(ApiRequest.JSON) && request.rawBody().isEmpty()) {
      mutations.add(
          new Mutation(
              Kind.UNKNOWN, UNKNOWN_FIELD, request.withAdded(Location.BODY, UNKNOWN_FIELD, "1")));
    }
    return mutations;
  }

  private List<Mutation> mutations(ApiRequest request, FieldSpec spec) {
    List<Mutation> mutations = new ArrayList<>();
    boolean isBody = spec.location() == Location.BODY;
    List<String> allowed = new ArrayList<>();
    for (JsonNode value : values.allowed(spec.schema())) {
      allowed.add(isBody ? value.toString() : value.asString());
    }
    if (!expensiveFields.contains(spec.name())) {
      allowed.forEach(
          value -> mutations.add(mutation(Kind.ALLOWED, spec, with(request, spec, value))));
    }
    List<String> forbidden =
        isBody
            ? values.forbidden(spec.schema()).stream().map(JsonNode::toString).toList()
            : values.forbiddenStrings(spec.schema());
    for (String value : forbidden) {
      mutations.add(mutation(Kind.FORBIDDEN, spec, with(request, spec, value)));
    }
    if (spec.required() && spec.location() != Location.PATH) {
      mutations.add(mutation(Kind.MISSING, spec, request.without(spec.location(), spec.name())));
    }
    if ((isBody || spec.location() == Location.QUERY) && !allowed.isEmpty()) {
      mutations.add(
          mutation(
              Kind.DUPLICATE,
              spec,
              with(request, spec, allowed.getFirst())
                  .withAdded(spec.location(), spec.name(), allowed.getFirst())));
    }
    return mutations;
  }

  private static ApiRequest with(ApiRequest request, FieldSpec spec, String value) {
    return request.with(spec.location(), spec.name(), value);
  }

  private static Mutation mutation(Kind kind, FieldSpec spec, ApiRequest request) {
    return new Mutation(kind, spec.name(), request);
  }
}
