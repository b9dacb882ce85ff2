package io.ottla.testkit.openapi;

import io.ottla.testkit.openapi.ApiRequest.Field;
import io.ottla.testkit.openapi.ApiRequest.Place;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.random.RandomGenerator;
import tools.jackson.databind.JsonNode;

/**
 * Makes requests from a description: its examples, and all that differ from a request in one field.
 * Immutable.
 */
public final class RequestMaker {
  private static final String UNKNOWN = "no_such_field";

  private final ApiDescription api;
  private final SchemaValues values;
  private final Set<String> untouched;

  /**
   * @param untouched the fields that get no other allowed value, since the server would be busy
   *     with it for long
   */
  public RequestMaker(ApiDescription api, Set<String> untouched) {
    this.api = api;
    this.values = new SchemaValues(api);
    this.untouched = Set.copyOf(untouched);
  }

  /** The way in which a request differs from another. */
  public enum Kind {
    /** A field has another value that the description allows. */
    ALLOWED,
    /** A field has a value that the description does not allow. */
    FORBIDDEN,
    /** A required field is missing. */
    MISSING,
    /** A field is not in the description. */
    UNKNOWN,
    /** A field of the query or the body is given twice. */
    TWICE
  }

  /**
   * A request that differs from another in one field.
   *
   * @param field the name of that field
   */
  public record Changed(Kind kind, String field, ApiRequest request) {
    @Override
    public String toString() {
      return kind.name().toLowerCase(Locale.ROOT) + " " + field + ": " + request;
    }
  }

  /** A place for a value in a request. */
  private record Slot(Place place, String name, boolean required, JsonNode schema) {}

  /** Returns the requests that an operation has as examples, at least one. */
  public List<ApiRequest> examples(Operation operation) {
    ApiRequest bare = new ApiRequest(operation, List.of(), List.of(), List.of(), "", List.of(), "");
    for (Parameter parameter : operation.parameters()) {
      String example = parameter.example();
      if (example != null) {
        bare = bare.and(placeOf(parameter), parameter.name(), example);
      }
    }
    List<ApiRequest> examples = new ArrayList<>();
    for (Map.Entry<String, JsonNode> body : operation.bodies().entrySet()) {
      JsonNode content = body.getValue();
      ApiRequest beside = withQuery(bare, content.path("x-example-query"));
      for (JsonNode example : content.path("examples")) {
        examples.add(withBody(beside, body.getKey(), example.required("value")));
      }
      if (content.has("example")) {
        examples.add(withBody(beside, body.getKey(), content.get("example")));
      }
    }
    if (examples.isEmpty()) {
      examples.add(bare);
    }
    for (JsonNode query : operation.queries()) {
      examples.add(withQuery(bare, query));
    }
    return examples;
  }

  private static ApiRequest withQuery(ApiRequest request, JsonNode query) {
    ApiRequest changed = request;
    for (Map.Entry<String, JsonNode> parameter : query.properties()) {
      changed = changed.with(Place.QUERY, parameter.getKey(), parameter.getValue().asString());
    }
    return changed;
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

  private static Place placeOf(Parameter parameter) {
    return Place.valueOf(parameter.in().toUpperCase(Locale.ROOT));
  }

  private List<Slot> slots(ApiRequest request) {
    List<Slot> slots = new ArrayList<>();
    for (Parameter parameter : request.operation().parameters()) {
      slots.add(
          new Slot(placeOf(parameter), parameter.name(), parameter.required(), parameter.schema()));
    }
    if (request.mediaType().equals(ApiRequest.JSON) && request.otherBody().isEmpty()) {
      JsonNode schema =
          api.resolve(request.operation().bodies().get(ApiRequest.JSON).required("schema"));
      List<String> required = new ArrayList<>();
      schema.path("required").forEach(name -> required.add(name.asString()));
      schema
          .required("properties")
          .forEachEntry(
              (name, member) ->
                  slots.add(new Slot(Place.BODY, name, required.contains(name), member)));
    }
    return slots;
  }

  /** Returns every request that differs from this one in one field. */
  public List<Changed> changes(ApiRequest request) {
    List<Changed> changes = new ArrayList<>();
    for (Slot slot : slots(request)) {
      changes.addAll(changes(request, slot));
    }
    changes.addAll(unknown(request));
    return changes;
  }

  /** Returns one of the requests that differ from this one in one field, if there are any. */
  public Optional<Changed> change(ApiRequest request, RandomGenerator random) {
    List<Slot> slots = slots(request);
    int chosen = random.nextInt(slots.size() + 1);
    List<Changed> changes =
        chosen == slots.size() ? unknown(request) : changes(request, slots.get(chosen));
    return changes.isEmpty()
        ? Optional.empty()
        : Optional.of(changes.get(random.nextInt(changes.size())));
  }

  private static List<Changed> unknown(ApiRequest request) {
    List<Changed> changes = new ArrayList<>();
    changes.add(new Changed(Kind.UNKNOWN, UNKNOWN, request.and(Place.QUERY, UNKNOWN, "1")));
    if (request.mediaType().equals(ApiRequest.JSON) && request.otherBody().isEmpty()) {
      changes.add(new Changed(Kind.UNKNOWN, UNKNOWN, request.and(Place.BODY, UNKNOWN, "1")));
    }
    return changes;
  }

  private List<Changed> changes(ApiRequest request, Slot slot) {
    List<Changed> changes = new ArrayList<>();
    boolean isBody = slot.place() == Place.BODY;
    List<String> allowed = new ArrayList<>();
    for (JsonNode value : values.allowed(slot.schema())) {
      allowed.add(isBody ? value.toString() : value.asString());
    }
    if (!untouched.contains(slot.name())) {
      allowed.forEach(
          value -> changes.add(changed(Kind.ALLOWED, slot, with(request, slot, value))));
    }
    List<String> forbidden =
        isBody
            ? values.forbidden(slot.schema()).stream().map(JsonNode::toString).toList()
            : values.forbiddenTexts(slot.schema());
    for (String value : forbidden) {
      changes.add(changed(Kind.FORBIDDEN, slot, with(request, slot, value)));
    }
    if (slot.required() && slot.place() != Place.PATH) {
      changes.add(changed(Kind.MISSING, slot, request.without(slot.place(), slot.name())));
    }
    if ((isBody || slot.place() == Place.QUERY) && !allowed.isEmpty()) {
      changes.add(
          changed(
              Kind.TWICE,
              slot,
              with(request, slot, allowed.getFirst())
                  .and(slot.place(), slot.name(), allowed.getFirst())));
    }
    return changes;
  }

  private static ApiRequest with(ApiRequest request, Slot slot, String value) {
    return request.with(slot.place(), slot.name(), value);
  }

  private static Changed changed(Kind kind, Slot slot, ApiRequest request) {
    return new Changed(kind, slot.name(), request);
  }
}
