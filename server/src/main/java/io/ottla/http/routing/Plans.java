package io.ottla.http.routing;

import io.ottla.http.codec.Fields;
import io.ottla.http.json.JsonDocument;
import io.ottla.http.json.KnownFields;
import io.ottla.http.wire.response.Reply;
import io.ottla.platform.result.Consent;
import io.ottla.platform.result.Plan;
import io.ottla.platform.result.Preflight;
import io.ottla.platform.result.ServiceException;
import io.ottla.security.audit.AuditedRequest;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Gives destructive routes the fields {@code dry_run}, {@code confirm} and {@code force}.
 * Stateless.
 */
public final class Plans {
  private static final String CONTENT_TYPE = "application/vnd.ottla.plan+json";

  /** The fields of a change that never needs force. */
  public static final Set<String> FIELDS = Set.of("dry_run", "confirm");

  private Plans() {}

  record DryRunJson(Plan plan) {}

  /** Returns the given fields together with {@link #FIELDS}. */
  public static KnownFields fields(String... names) {
    return KnownFields.of(FIELDS).and(Set.of(names));
  }

  /** Parses the consent. A dry run overrides a confirmation, which overrides force. */
  public static Consent consentOf(Fields fields) {
    fields.rejectNull("dry_run", "confirm");
    Optional<Consent> confirmed = fields.text("confirm").map(Consent.Confirmed::new);
    boolean isForced = fields.bool("force").orElse(false);
    if (fields.bool("dry_run").orElse(false)) {
      AuditedRequest.markDryRun();
      return Consent.DRY_RUN;
    }
    return confirmed.orElse(isForced ? Consent.FORCE : Consent.DEFAULT);
  }

  /**
   * Responds with the result of a change, or with the plan at which its {@link Preflight} ends a
   * dry run.
   */
  public static Reply reply(Fields fields, Function<Consent, Reply> change) {
    Consent consent = consentOf(fields);
    try {
      return change.apply(consent);
    } catch (ServiceException e) {
      Plan plan =
          e.error().plan().filter(_ -> consent instanceof Consent.DryRun).orElseThrow(() -> e);
      return dryRun(new DryRunJson(plan));
    }
  }

  /** Responds to a dry run with a document that has the field {@code plan}. */
  public static Reply dryRun(Record document) {
    return new Reply.Buffered(
        200, CONTENT_TYPE, JsonDocument.write(document).raw('\n'), Map.of(), Optional.empty());
  }

  /** Like {@link #reply}, for a change without a result. */
  public static Reply noContent(Fields fields, Consumer<Consent> change) {
    return reply(
        fields,
        consent -> {
          change.accept(consent);
          return Reply.noContent();
        });
  }

  /**
   * Checks a change that takes several requests, never needs force, and whose dry run has a result
   * besides its plan. Only the request without a cursor is checked, for all pages.
   *
   * @return the present plan, for a dry run or a confirmation
   */
  public static Optional<Plan> beforeFirstPage(Fields fields, Preflight preflight) {
    Consent consent = consentOf(fields);
    if (fields.has("cursor")) {
      return Optional.empty();
    }
    return switch (consent) {
      case Consent.DryRun _ -> Optional.of(preflight.plan());
      case Consent.Confirmed(String confirmation) -> Optional.of(preflight.confirm(confirmation));
      case Consent.Default _, Consent.Force _ -> Optional.empty();
    };
  }
}
