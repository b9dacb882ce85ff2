package io.ottla.state.metadata;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.google.common.base.Enums;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ErrorDetail;
import io.ottla.platform.result.ServiceError;
import java.util.Optional;
import java.util.UUID;

/**
 * The durable status of one restore. {@link RestoreLog} defines its transitions. Immutable.
 *
 * @param id also the id of the cluster that it creates, and its writer id in the bucket
 * @param node the node that runs it, or 0 on a single server
 * @param startedAtMs in epoch milliseconds
 * @param replaces the id of the cluster that it rewinds, if any
 * @param report what it has restored, as JSON. Present from the moment that it is committed
 * @param failure present if it has failed, which it can also do after it was committed
 */
public record RestoreRecord(
    @JsonProperty("id") UUID id,
    @JsonProperty("node") int node,
    @JsonProperty("started_at_ms") long startedAtMs,
    @JsonProperty("is_dry_run") boolean isDryRun,
    @JsonProperty("replaces") Optional<UUID> replaces,
    @JsonProperty("report") Optional<String> report,
    @JsonProperty("has_ended") boolean hasEnded,
    @JsonProperty("failure") Optional<Failure> failure) {

  /**
   * Why a restore has failed.
   *
   * @param code the name of an {@link ErrorCode}, which an older build may not know
   * @param field the field of the request that caused it, if any
   */
  public record Failure(
      @JsonProperty("code") String code,
      @JsonProperty("detail") String detail,
      @JsonProperty("field") Optional<String> field) {
    static Failure of(ServiceError error) {
      return new Failure(
          error.code().name(),
          error.detail(),
          error.attributes().stream()
              .filter(ErrorDetail.Field.class::isInstance)
              .map(attribute -> ((ErrorDetail.Field) attribute).name())
              .findAny());
    }

    public ServiceError toError() {
      ErrorCode known = Enums.getIfPresent(ErrorCode.class, code).or(ErrorCode.RESTORE_FAILED);
      ServiceError error = ServiceError.of(known, detail);
      return field.map(error::inField).orElse(error);
    }
  }

  /** Returns the record of a restore that has just begun. */
  public static RestoreRecord running(
      UUID id, int node, long startedAtMs, boolean isDryRun, Optional<UUID> replaces) {
    return new RestoreRecord(
        id, node, startedAtMs, isDryRun, replaces, Optional.empty(), false, Optional.empty());
  }

  /** Returns this record once the restore can no longer be undone. */
  public RestoreRecord committed(String newReport) {
    return new RestoreRecord(
        id, node, startedAtMs, isDryRun, replaces, Optional.of(newReport), false, Optional.empty());
  }

  /** Returns this record, which must be committed, once clients can use what it has restored. */
  public RestoreRecord succeeded() {
    return new RestoreRecord(
        id, node, startedAtMs, isDryRun, replaces, report, true, Optional.empty());
  }

  /** Returns this record after a failure. */
  public RestoreRecord failed(ServiceError error) {
    return new RestoreRecord(
        id, node, startedAtMs, isDryRun, replaces, report, true, Optional.of(Failure.of(error)));
  }

  public boolean isCommitted() {
    return report.isPresent();
  }
}
