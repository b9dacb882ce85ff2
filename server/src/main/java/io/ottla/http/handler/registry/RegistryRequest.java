package io.ottla.http.handler.registry;

import io.ottla.http.codec.Fields;
import io.ottla.http.json.KnownFields;
import io.ottla.http.problem.HttpErrors;
import io.ottla.http.routing.Request;
import io.ottla.http.wire.response.SlowClientMonitor;
import io.ottla.platform.memory.MemoryReservation;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.security.audit.OperationType;
import io.ottla.service.admin.schema.Registration;
import io.ottla.service.admin.schema.SchemaPlanner;
import io.ottla.service.admin.schema.SchemaPlanner.Plan;
import io.ottla.service.admin.schema.Schemas;
import io.ottla.state.schema.SchemaDefinition;
import io.ottla.state.schema.SchemaRegistry;
import io.ottla.state.schema.SubjectVersion;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The parameters of a request to a registry. Unknown query parameters are ignored, because clients
 * send many that are only hints. Confined to the request's thread.
 */
record RegistryRequest(Request http, Schemas schemas) {
  String cluster() {
    return http.pathParameter(0);
  }

  /** Returns the subject in the path, or {@link SchemaRegistry#DEFAULTS} if there is none. */
  String subject() {
    return http.pathParameters().size() > 1 ? http.pathParameter(1) : SchemaRegistry.DEFAULTS;
  }

  int schemaId() {
    OptionalInt id = pathInteger(1);
    if (id.isEmpty()) {
      throw new ServiceException(ErrorCode.SCHEMA_NOT_FOUND, "Schema not found.");
    }
    return id.getAsInt();
  }

  /** Returns the version number in the path, or empty for the latest. */
  OptionalInt versionNumber() {
    String text = http.pathParameter(2);
    OptionalInt number = pathInteger(2);
    if (number.orElse(0) == 0 && !text.equals("latest") && !text.equals("-1")) {
      throw RegistryErrors.invalid(
          RegistryErrors.INVALID_VERSION,
          "The specified version '%s' is not a valid version id. Use a positive number, or latest."
              .formatted(ServiceError.abbreviate(text)));
    }
    return number;
  }

  private OptionalInt pathInteger(int index) {
    return http.pathNumber(index, 10).stream()
        .filter(number -> number <= Integer.MAX_VALUE)
        .mapToInt(Math::toIntExact)
        .findAny();
  }

  /** Returns a query parameter, or an empty string if it is absent. */
  String text(String name) {
    return http.query().getOrDefault(name, "");
  }

  /** Returns a boolean query parameter. Python's client capitalizes it. */
  boolean flag(String name) {
    return parameter(name).bool(name).orElse(false);
  }

  private Fields parameter(String name) {
    Map<String, Object> values =
        http.query().containsKey(name)
            ? Map.of(name, text(name).toLowerCase(Locale.ROOT))
            : Map.of();
    return Fields.ofUntyped(values, KnownFields.of(Set.of(name)));
  }

  boolean wantsOnlyDeleted() {
    return flag("deletedOnly") || flag("deleted_only");
  }

  /** Selects versions by whether they are soft-deleted. */
  Predicate<SubjectVersion> versionFilter() {
    boolean includeDeleted = flag("deleted");
    return wantsOnlyDeleted()
        ? SubjectVersion::deleted
        : version -> includeDeleted || !version.deleted();
  }

  /** Returns the prefix of the subjects to list, without the wildcard or default context. */
  String subjectPrefix() {
    String prefix = http.query().getOrDefault("subjectPrefix", text("subject_prefix"));
    return prefix.startsWith(":*:") || prefix.startsWith(":.:") ? prefix.substring(3) : prefix;
  }

  /** Applies {@code offset} and {@code limit}, for which -1 and 0 mean unlimited. */
  <T> List<T> page(Stream<T> items) {
    int offset = parameter("offset").integer("offset", 0, Integer.MAX_VALUE).orElse(0);
    int limit = parameter("limit").integer("limit", -1, Integer.MAX_VALUE).orElse(-1);
    return items.skip(offset).limit(limit > 0 ? limit : Integer.MAX_VALUE).toList();
  }

  /** Parses the body, and rejects all other fields. */
  Fields body(String... knownFields) {
    return http.bodyFields(KnownFields.of(Set.of(knownFields)));
  }

  /** Parses a body that has a schema, after reserving memory for its command. */
  Registration registration() {
    reserve(http.memory().request(), 2L * http.bodyLengthBytes());
    return SchemaFields.parseBody(subject(), http);
  }

  /** Reserves memory for a response with one schema, before it is built. */
  void reserveResponse(SchemaDefinition definition) {
    reserve(http.memory().response(), definition.sizeBytes());
  }

  private static void reserve(MemoryReservation memory, long bytes) {
    if (!memory.reserve(bytes, SlowClientMonitor.RESPONSE_MEMORY_TIMEOUT)) {
      throw HttpErrors.OVERLOADED.exception();
    }
  }

  SchemaRegistry currentRegistry() {
    return schemas.current(cluster());
  }

  <T> Plan<T> change(OperationType type, Function<SchemaPlanner, Plan<T>> planning) {
    return schemas.change(cluster(), type, subject(), planning);
  }
}
