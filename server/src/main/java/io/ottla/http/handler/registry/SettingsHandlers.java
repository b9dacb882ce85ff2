package io.ottla.http.handler.registry;

import static io.ottla.http.handler.registry.RegistryJson.reply;

import io.ottla.http.codec.Fields;
import io.ottla.http.wire.response.Reply;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.security.audit.OperationType;
import io.ottla.service.admin.schema.SchemaPlanner;
import io.ottla.state.schema.Compatibility;
import io.ottla.state.schema.RegistryMode;
import io.ottla.state.schema.SchemaRegistry;
import io.ottla.state.schema.SubjectSettings;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;

/** Handles {@code /config} and {@code /mode}, for a subject or for the defaults. Stateless. */
final class SettingsHandlers {
  private static final String COMPATIBILITY = "compatibility";
  private static final String COMPATIBILITY_LEVEL = "compatibilityLevel";
  private static final String MODE = "mode";

  private SettingsHandlers() {}

  static Reply config(RegistryRequest request) {
    SchemaRegistry registry = request.currentRegistry();
    SubjectSettings own = registry.ownSettings(request.subject());
    requireOwn(
        request,
        own.compatibility().isPresent() || own.normalize().isPresent(),
        RegistryErrors.NO_SUBJECT_CONFIG);
    return reply(
        RegistryJson.config(registry.effectiveSettings(request.subject()), COMPATIBILITY_LEVEL));
  }

  static Reply updateConfig(RegistryRequest request) {
    Fields fields = request.body(COMPATIBILITY, COMPATIBILITY_LEVEL, "normalize");
    Optional<String> name =
        fields.text(fields.has(COMPATIBILITY) ? COMPATIBILITY : COMPATIBILITY_LEVEL);
    Optional<Compatibility> level =
        name.flatMap(text -> SchemaFields.constantNamed(Compatibility.class, text));
    if (level.isEmpty() && (name.isPresent() || !fields.has("normalize"))) {
      throw RegistryErrors.invalid(
          RegistryErrors.INVALID_COMPATIBILITY,
          "Invalid compatibility level. Use one of " + List.of(Compatibility.values()) + ".");
    }
    var update = new SubjectSettings(level, fields.bool("normalize"), Optional.empty());
    configure(request, update::orElse);
    return reply(RegistryJson.config(update, COMPATIBILITY));
  }

  static Reply resetConfig(RegistryRequest request) {
    var plan = configure(request, own -> SubjectSettings.INHERITED.withMode(own.mode()));
    return reply(RegistryJson.config(plan.result(), COMPATIBILITY_LEVEL));
  }

  static Reply mode(RegistryRequest request) {
    SchemaRegistry registry = request.currentRegistry();
    requireOwn(
        request,
        registry.ownSettings(request.subject()).mode().isPresent(),
        RegistryErrors.NO_SUBJECT_MODE);
    return reply(Map.of(MODE, registry.mode(request.subject())));
  }

  static Reply updateMode(RegistryRequest request) {
    String name = request.body(MODE).text(MODE).orElse("");
    RegistryMode mode = SchemaFields.constantNamed(RegistryMode.class, name).orElse(null);
    if (mode == null) {
      throw RegistryErrors.invalid(
          RegistryErrors.INVALID_MODE, "Invalid mode. Use READWRITE, READONLY or IMPORT.");
    }
    boolean force = request.flag("force");
    request.change(
        OperationType.SCHEMA_CONFIGURE, planner -> planner.setMode(request.subject(), mode, force));
    return reply(Map.of(MODE, mode));
  }

  static Reply resetMode(RegistryRequest request) {
    var plan = configure(request, own -> own.withMode(Optional.empty()));
    return reply(Map.of(MODE, plan.result().mode().orElseThrow()));
  }

  private static SchemaPlanner.Plan<SubjectSettings> configure(
      RegistryRequest request, UnaryOperator<SubjectSettings> update) {
    return request.change(
        OperationType.SCHEMA_CONFIGURE, planner -> planner.configure(request.subject(), update));
  }

  /** Fails if a subject inherits a setting, unless the request asks for the inherited value. */
  private static void requireOwn(RegistryRequest request, boolean isOwn, int confluentCode) {
    if (!request.flag("defaultToGlobal")
        && !isOwn
        && !request.subject().equals(SchemaRegistry.DEFAULTS)) {
      throw RegistryErrors.withCode(
          confluentCode,
          ServiceError.of(
              ErrorCode.SETTING_INHERITED,
              "The subject inherits this setting. Set defaultToGlobal=true to get its value."));
    }
  }
}
