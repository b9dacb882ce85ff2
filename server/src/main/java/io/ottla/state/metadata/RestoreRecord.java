package io.ottla.state.metadata;

import static com.google.common.base.Preconditions.checkState;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.google.common.base.Enums;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ErrorDetail;
import io.ottla.platform.result.ServiceError;
import io.ottla.state.metadata.RestoreRecord.Event.Aborted;
import io.ottla.state.metadata.RestoreRecord.Event.BrokersStaged;
import io.ottla.state.metadata.RestoreRecord.Event.ClusterCreated;
import io.ottla.state.metadata.RestoreRecord.Event.ClusterNotReady;
import io.ottla.state.metadata.RestoreRecord.Event.ClusterReady;
import io.ottla.state.metadata.RestoreRecord.Event.Completed;
import io.ottla.state.metadata.RestoreRecord.State.Committed;
import io.ottla.state.metadata.RestoreRecord.State.Failed;
import io.ottla.state.metadata.RestoreRecord.State.Fenced;
import io.ottla.state.metadata.RestoreRecord.State.Running;
import io.ottla.state.metadata.RestoreRecord.State.Succeeded;
import java.util.Optional;
import java.util.UUID;

/**
 * The durable status of one restore. Only {@link #after} changes its {@link State}. Immutable.
 *
 * @param id also the id of the cluster that it creates, and its writer id in the bucket
 * @param node the node that runs it, or 0 on a single server
 * @param startedAtMs in epoch milliseconds
 * @param replaces the id of the cluster that it rewinds, if any
 * @param isFenced whether it is in the state {@link State.Fenced}
 * @param report what it has restored, as JSON. Present from the moment that it is committed
 * @param failure present if it has failed, which it can also do after it was committed
 */
public record RestoreRecord(
    @JsonProperty("id") UUID id,
    @JsonProperty("node") int node,
    @JsonProperty("started_at_ms") long startedAtMs,
    @JsonProperty("is_dry_run") boolean isDryRun,
    @JsonProperty("replaces") Optional<UUID> replaces,
    @JsonProperty("is_fenced") boolean isFenced,
    @JsonProperty("report") Optional<String> report,
    @JsonProperty("has_ended") boolean hasEnded,
    @JsonProperty("failure") Optional<Failure> failure) {

  /**
   * The state of a restore. Any {@link Event} that is not listed leaves it unchanged.
   *
   * <pre>{@code
   * Running   -> Fenced      BrokersStaged, in a rewind
   * Running   -> Committed   ClusterCreated, which is stored in one step with the cluster
   * Running   -> Succeeded   Completed: a restore of topics or a dry run, which commits no cluster
   * Running   -> Failed      Aborted
   * Fenced    -> Committed   ClusterCreated
   * Fenced    -> Failed      Aborted
   * Committed -> Succeeded   ClusterReady
   * Committed -> Failed      ClusterNotReady, unless the server is stopping
   * }</pre>
   *
   * <p>Invariants: a restore never returns to {@link Running}, never loses its report, and never
   * changes once it has ended.
   */
  public sealed interface State {
    /** No cluster has been created or replaced. */
    record Running() implements State {}

    /** The cluster that it replaces accepts no changes, so that all of them can be backed up. */
    record Fenced() implements State {}

    /** The cluster exists, so only its readiness decides the outcome. */
    record Committed(String report) implements State {}

    /** Clients can use what was restored. */
    record Succeeded(String report) implements State {}

    /** It has a report if it was committed. */
    record Failed(Optional<String> report, Failure failure) implements State {}
  }

  /** What can happen to a restore. */
  public sealed interface Event {
    record BrokersStaged() implements Event {}

    record ClusterCreated(String report) implements Event {}

    record Completed(String report) implements Event {}

    /** Its work was rejected or cancelled, or its node no longer runs it. */
    record Aborted(ServiceError error) implements Event {}

    record ClusterReady() implements Event {}

    /** A cluster that is not ready during a shutdown becomes ready after it. */
    record ClusterNotReady(ServiceError error, boolean isStopping) implements Event {}
  }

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
        id,
        node,
        startedAtMs,
        isDryRun,
        replaces,
        false,
        Optional.empty(),
        false,
        Optional.empty());
  }

  public State state() {
    if (failure.isPresent()) {
      return new Failed(report, failure.get());
    }
    if (hasEnded) {
      return new Succeeded(report.orElseThrow());
    }
    if (isFenced) {
      return new Fenced();
    }
    return report.isPresent() ? new Committed(report.get()) : new Running();
  }

  /** Makes the transition for an event, and returns the record to store. */
  public RestoreRecord after(Event event) {
    RestoreRecord next =
        switch (state()) {
          case Running _, Fenced _ ->
              switch (event) {
                case BrokersStaged() -> replaces.isPresent() ? in(new Fenced()) : this;
                case ClusterCreated(String newReport) -> in(new Committed(newReport));
                case Completed(String newReport) -> isFenced ? this : in(new Succeeded(newReport));
                case Aborted(ServiceError error) -> in(new Failed(report, Failure.of(error)));
                case ClusterReady _, ClusterNotReady _ -> this;
              };
          case Committed(String committedReport) ->
              switch (event) {
                case ClusterReady() -> in(new Succeeded(committedReport));
                case ClusterNotReady(ServiceError error, boolean isStopping) ->
                    isStopping ? this : in(new Failed(report, Failure.of(error)));
                case BrokersStaged _, ClusterCreated _, Completed _, Aborted _ -> this;
              };
          case Succeeded _, Failed _ -> this;
        };
    checkState(mayBecome(next), "%s cannot become %s", this, next);
    return next;
  }

  /** Returns whether replacing this record would keep the invariants of {@link State}. */
  boolean mayBecome(RestoreRecord next) {
    boolean keepsReport = !isCommitted() || report.equals(next.report);
    return equals(next) || (!hasEnded && keepsReport && !(next.state() instanceof Running));
  }

  private RestoreRecord in(State state) {
    return switch (state) {
      case Running() -> running(id, node, startedAtMs, isDryRun, replaces);
      case Fenced() ->
          new RestoreRecord(
              id, node, startedAtMs, isDryRun, replaces, true, report, false, failure);
      case Committed(String text) -> with(Optional.of(text), false, Optional.empty());
      case Succeeded(String text) -> with(Optional.of(text), true, Optional.empty());
      case Failed(Optional<String> text, Failure why) -> with(text, true, Optional.of(why));
    };
  }

  private RestoreRecord with(Optional<String> text, boolean isEnd, Optional<Failure> why) {
    return new RestoreRecord(id, node, startedAtMs, isDryRun, replaces, false, text, isEnd, why);
  }

  public boolean isCommitted() {
    return report.isPresent();
  }
}
