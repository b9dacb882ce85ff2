package io.ottla.http.handler.registry;

import static io.ottla.http.handler.registry.RegistryJson.reply;

import io.ottla.http.wire.response.Reply;
import io.ottla.platform.result.ServiceException;
import io.ottla.platform.result.ServiceResult;
import io.ottla.security.audit.OperationType;
import io.ottla.service.admin.schema.Registration;
import io.ottla.service.admin.schema.SchemaQueries;
import io.ottla.state.schema.SchemaRegistry;
import io.ottla.state.schema.SubjectVersion;
import java.util.List;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Handles the requests under {@code /subjects} and {@code /compatibility}. Stateless. */
final class SubjectHandlers {
  private record Verdict(boolean isCompatible, List<String> messages) {}

  private SubjectHandlers() {}

  static Reply list(RegistryRequest request) {
    SchemaRegistry registry = request.currentRegistry();
    boolean includeLive = !request.wantsOnlyDeleted();
    boolean includeDeleted = request.flag("deleted") || !includeLive;
    Stream<String> names =
        registry.subjectNames().stream()
            .filter(name -> name.startsWith(request.subjectPrefix()))
            .filter(
                name -> registry.subject(name).latest().isPresent() ? includeLive : includeDeleted);
    return reply(request.page(names));
  }

  static Reply versions(RegistryRequest request) {
    boolean includeDeleted = request.flag("deleted") || request.wantsOnlyDeleted();
    List<SubjectVersion> versions =
        SchemaQueries.versions(request.currentRegistry(), request.subject(), includeDeleted);
    return reply(
        request.page(
            versions.stream().filter(request.versionFilter()).map(SubjectVersion::number)));
  }

  static Reply describeVersion(RegistryRequest request) {
    SchemaRegistry registry = resolveVersion(request);
    return describe(request, registry, findVersion(request, registry, request.flag("deleted")));
  }

  static Reply text(RegistryRequest request) {
    SchemaRegistry registry = resolveVersion(request);
    SubjectVersion version = findVersion(request, registry, request.flag("deleted"));
    return Reply.text(SchemaHandlers.textOf(request, registry, version));
  }

  static Reply referrers(RegistryRequest request) {
    SchemaRegistry registry = request.currentRegistry();
    SubjectVersion target = findVersion(request, registry, request.versionNumber().isPresent());
    Stream<SubjectVersion> referrers =
        registry
            .referrersOf(target.subject(), Set.of(target.number()))
            .filter(request.versionFilter());
    return reply(request.page(referrers.map(SubjectVersion::schemaId).distinct()));
  }

  static Reply register(RegistryRequest request) {
    Registration registration = request.registration();
    var plan = request.schemas().register(request.cluster(), registration);
    return reply(RegistryJson.registered(plan.result(), registration.definition()));
  }

  static Reply lookUp(RegistryRequest request) {
    Registration wanted = request.registration();
    SchemaRegistry registry = request.schemas().resolve(request.cluster(), wanted);
    SubjectVersion version =
        SchemaQueries.lookUp(
            registry, wanted.subject(), wanted.definition(), request.flag("deleted"));
    return describe(request, registry, version);
  }

  static Reply checkAgainstSubject(RegistryRequest request) {
    Registration candidate = request.registration();
    SchemaRegistry registry = request.currentRegistry();
    return check(registry, candidate, registry.subject(request.subject()).liveVersions());
  }

  /** Any valid schema is compatible with the latest version of an unknown subject. */
  static Reply checkAgainstVersion(RegistryRequest request) {
    Registration candidate = request.registration();
    SchemaRegistry registry = request.currentRegistry();
    List<SubjectVersion> versions =
        request.versionNumber().isEmpty()
            ? registry.subject(request.subject()).latest().stream().toList()
            : List.of(findVersion(request, registry, false));
    return check(registry, candidate, versions);
  }

  private static Reply check(
      SchemaRegistry registry, Registration candidate, List<SubjectVersion> versions) {
    List<String> reasons =
        SchemaQueries.incompatibilities(
            registry, candidate.subject(), candidate.definition(), versions);
    return reply(new Verdict(reasons.isEmpty(), reasons));
  }

  static Reply delete(RegistryRequest request) {
    boolean permanent = request.flag("permanent");
    try {
      var plan =
          request.change(
              OperationType.SCHEMA_DELETE,
              planner -> planner.deleteSubject(request.subject(), permanent));
      return reply(plan.result());
    } catch (ServiceException e) {
      throw switch (e.code()) {
        case SCHEMA_SOFT_DELETED ->
            RegistryErrors.withCode(RegistryErrors.SUBJECT_SOFT_DELETED, e.error());
        case SCHEMA_NOT_SOFT_DELETED ->
            RegistryErrors.withCode(RegistryErrors.SUBJECT_NOT_SOFT_DELETED, e.error());
        default -> e;
      };
    }
  }

  static Reply deleteVersion(RegistryRequest request) {
    boolean permanent = request.flag("permanent");
    OptionalInt number = request.versionNumber();
    var plan =
        request.change(
            OperationType.SCHEMA_DELETE,
            planner -> planner.deleteVersion(request.subject(), number, permanent));
    return reply(plan.result().getFirst());
  }

  private static Reply describe(
      RegistryRequest request, SchemaRegistry registry, SubjectVersion version) {
    return reply(RegistryJson.version(version, SchemaHandlers.textOf(request, registry, version)));
  }

  /** Deserializers fetch references by number. Only the latest version needs a read barrier. */
  private static SchemaRegistry resolveVersion(RegistryRequest request) {
    OptionalInt number = request.versionNumber();
    Predicate<SchemaRegistry> isPresent =
        registry ->
            number.isPresent()
                && ServiceResult.of(() -> findVersion(request, registry, false))
                    .toOptional()
                    .isPresent();
    return request.schemas().resolve(request.cluster(), isPresent);
  }

  private static SubjectVersion findVersion(
      RegistryRequest request, SchemaRegistry registry, boolean includeDeleted) {
    return SchemaQueries.version(
        registry, request.subject(), request.versionNumber(), includeDeleted);
  }
}
