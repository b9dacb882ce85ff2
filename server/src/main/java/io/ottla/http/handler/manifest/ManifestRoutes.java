package io.ottla.http.handler.manifest;

import static io.ottla.security.authorization.Action.OPERATE;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.ottla.http.codec.Fields;
import io.ottla.http.routing.Plans;
import io.ottla.http.routing.Request;
import io.ottla.http.routing.Route;
import io.ottla.http.wire.head.MediaType;
import io.ottla.http.wire.response.Reply;
import io.ottla.platform.result.Consent;
import io.ottla.platform.result.Plan;
import io.ottla.platform.yaml.YamlNode;
import io.ottla.service.Services;
import io.ottla.service.admin.manifest.Manifest;
import io.ottla.service.admin.manifest.Manifests;
import io.ottla.service.resource.ResourceChange;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import tools.jackson.databind.PropertyNamingStrategies;
import tools.jackson.dataformat.yaml.YAMLMapper;
import tools.jackson.dataformat.yaml.YAMLWriteFeature;

/** Routes that apply and export manifests. Thread-safe. */
public final class ManifestRoutes {
  private static final int MAX_BODY_BYTES = YamlNode.MAX_CODE_POINTS;

  private final Services services;

  public ManifestRoutes(Services services) {
    this.services = services;
  }

  public List<Route> routes() {
    var apply = new Route.BodyHandler.Buffered(this::apply, MAX_BODY_BYTES);
    return List.of(
        Route.of("POST", "/manifest", Map.of(MediaType.JSON, apply)).requires(OPERATE),
        Route.listing("/manifest", this::export).requires(OPERATE));
  }

  record ChangesJson(
      List<ChangeJson> changes,
      int unchanged,
      @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<Plan> plan) {
    static ChangesJson of(Manifest manifest, List<ResourceChange> changes, Optional<Plan> plan) {
      return new ChangesJson(
          changes.stream().map(ChangeJson::of).toList(), manifest.size() - changes.size(), plan);
    }
  }

  record ChangeJson(String action, String kind, String name, List<FieldJson> fields) {
    static ChangeJson of(ResourceChange change) {
      return new ChangeJson(
          change.isCreation() ? "create" : "update",
          change.kind(),
          change.name(),
          change.fields().stream().map(FieldJson::of).toList());
    }
  }

  record FieldJson(String name, Optional<String> before, Optional<String> after, boolean dataLoss) {
    static FieldJson of(ResourceChange.FieldChange field) {
      return new FieldJson(field.name(), field.before(), field.after(), field.canLoseData());
    }
  }

  /** {@code POST /manifest}: creates or updates the declared resources. */
  private Reply apply(Request request) {
    Fields fields = request.fields(Plans.fields("cluster", "yaml", "force"));
    Optional<String> cluster = fields.text("cluster");
    Consent consent = Plans.consentOf(fields);
    Manifest manifest = ManifestParser.parse(fields.requiredText("yaml"));

    Manifests manifests = services.manifests(request.permissions());
    if (consent instanceof Consent.DryRun) {
      Manifests.DryRun dryRun = manifests.dryRun(cluster, manifest);
      return Reply.json(
          200, ChangesJson.of(manifest, dryRun.changes(), Optional.of(dryRun.plan())));
    }
    return Reply.json(
        200,
        ChangesJson.of(manifest, manifests.apply(cluster, manifest, consent), Optional.empty()));
  }

  record ExportJson(String yaml) {}

  /** {@code GET /manifest}: returns the present state as a manifest. */
  private Reply export(Request request) {
    Fields fields = request.fields(Set.of("cluster", "with_urls", "with_secrets"));
    boolean withSecrets = fields.bool("with_secrets").orElse(false);
    boolean withUrls = fields.bool("with_urls").orElse(withSecrets);
    Manifests.Export export =
        services
            .manifests(request.permissions())
            .export(fields.text("cluster"), withUrls, withSecrets);
    return Reply.json(200, new ExportJson(toYaml(export)));
  }

  /** Builds its mapper for each call, because exports are rare and should not slow down startup. */
  private static String toYaml(Manifests.Export export) {
    return YAMLMapper.builder()
        .propertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE)
        .disable(YAMLWriteFeature.WRITE_DOC_START_MARKER, YAMLWriteFeature.SPLIT_LINES)
        .enable(YAMLWriteFeature.INDENT_ARRAYS_WITH_INDICATOR)
        .build()
        .writeValueAsString(export);
  }
}
