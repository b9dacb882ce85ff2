package io.ottla.http.handler.registry;

import static io.ottla.http.handler.registry.RegistryJson.reply;

import io.ottla.http.wire.response.Reply;
import io.ottla.platform.result.ServiceException;
import io.ottla.service.admin.schema.SchemaQueries;
import io.ottla.state.schema.RegisteredSchema;
import io.ottla.state.schema.SchemaDefinition;
import io.ottla.state.schema.SchemaRegistry;
import io.ottla.state.schema.SubjectVersion;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Handles the requests under {@code /schemas}. Stateless. */
final class SchemaHandlers {
  private SchemaHandlers() {}

  static Reply list(RegistryRequest request) {
    SchemaRegistry registry = request.currentRegistry();
    Predicate<SubjectVersion> filter = request.versionFilter();
    boolean latestOnly = request.flag("latestOnly");
    List<SubjectVersion> matches = new ArrayList<>();
    for (String name : registry.subjectNames()) {
      List<SubjectVersion> versions =
          registry.subject(name).versions().stream().filter(filter).toList();
      if (name.startsWith(request.subjectPrefix()) && !versions.isEmpty()) {
        matches.addAll(latestOnly ? List.of(versions.getLast()) : versions);
      }
    }
    List<Object> documents = new ArrayList<>();
    for (SubjectVersion version : request.page(matches.stream())) {
      String text = SchemaQueries.text(registry, version.schema(), false);
      documents.add(RegistryJson.version(version, text));
    }
    return reply(documents);
  }

  static Reply describe(RegistryRequest request) {
    SchemaRegistry registry = resolve(request);
    SchemaDefinition definition = normalized(request, registry, find(request, registry));
    Map<String, Object> document = RegistryJson.schema(definition, definition.text());
    if (request.flag("fetchMaxId")) {
      document.put(
          "maxId", registry.versions().mapToInt(SubjectVersion::schemaId).max().orElseThrow());
    }
    return reply(document);
  }

  static Reply text(RegistryRequest request) {
    SchemaRegistry registry = resolve(request);
    return Reply.text(normalized(request, registry, find(request, registry)).text());
  }

  static Reply subjects(RegistryRequest request) {
    return reply(request.page(versionsWithId(request).map(SubjectVersion::subject).distinct()));
  }

  static Reply versions(RegistryRequest request) {
    return reply(request.page(versionsWithId(request).map(RegistryJson::subjectAndNumber)));
  }

  /** Returns a version's text in the requested format, and reserves memory for the response. */
  static String textOf(RegistryRequest request, SchemaRegistry registry, SubjectVersion version) {
    RegisteredSchema schema = version.schema();
    if (SchemaQueries.mayStandInForAnother(registry, version)) {
      return normalized(request, registry, schema).text();
    }
    prepareResponse(request, schema.definition());
    return SchemaQueries.text(registry, schema, wantsSerialized(request));
  }

  private static SchemaDefinition normalized(
      RegistryRequest request, SchemaRegistry registry, RegisteredSchema schema) {
    SchemaDefinition definition =
        SchemaQueries.normalized(registry, schema, wantsSerialized(request));
    prepareResponse(request, definition);
    return definition;
  }

  private static boolean wantsSerialized(RegistryRequest request) {
    return request.text("format").equals("serialized");
  }

  private static void prepareResponse(RegistryRequest request, SchemaDefinition definition) {
    if (request.text("format").equals("resolved") && !definition.references().isEmpty()) {
      throw ServiceException.invalid("format", "the format \"resolved\" is not supported");
    }
    request.reserveResponse(definition);
  }

  private static Stream<SubjectVersion> versionsWithId(RegistryRequest request) {
    SchemaRegistry registry = request.currentRegistry();
    return registry.versionsOf(find(request, registry).id()).stream()
        .filter(request.versionFilter());
  }

  private static SchemaRegistry resolve(RegistryRequest request) {
    int id = request.schemaId();
    return request
        .schemas()
        .resolve(request.cluster(), registry -> registry.schema(id).isPresent());
  }

  private static RegisteredSchema find(RegistryRequest request, SchemaRegistry registry) {
    return SchemaQueries.schema(registry, request.schemaId());
  }
}
