package io.ottla.cluster.backup;

import static io.ottla.replication.api.GroupSpec.METADATA_GROUP;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.ottla.cluster.backup.archive.DamagedArchiveException;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.storage.bucket.BucketException;
import io.ottla.storage.segment.BucketUnavailableException;
import java.io.IOException;

/** A failed step of a backup, with the kind of its cause. */
final class BackupException extends IOException {
  private static final long serialVersionUID = 1L;

  private final Cause kind;

  /** The kinds of failure. */
  enum Cause {
    /**
     * A leader or node was unavailable, or something changed meanwhile. A retry may succeed soon.
     */
    @JsonProperty("cluster")
    CLUSTER,
    @JsonProperty("bucket")
    BUCKET,
    @JsonProperty("fenced")
    FENCED
  }

  /** A failure as it is sent between nodes. */
  record Failure(Cause cause, String message) {
    static Failure of(Throwable failure) {
      if (failure instanceof BucketUnavailableException
          && failure.getCause() instanceof BucketException answer) {
        return of(answer);
      }
      Cause cause =
          switch (failure) {
            case BackupException backup -> backup.kind;
            case BucketException _, BucketUnavailableException _, DamagedArchiveException _ ->
                Cause.BUCKET;
            default -> Cause.CLUSTER;
          };
      boolean isDescriptive = cause != Cause.CLUSTER || failure instanceof BackupException;
      return new Failure(
          cause, isDescriptive ? String.valueOf(failure.getMessage()) : failure.toString());
    }

    BackupException toException() {
      return new BackupException(cause, message);
    }

    ServiceError toError() {
      ErrorCode code =
          switch (cause) {
            case CLUSTER -> ErrorCode.NO_LEADER;
            case BUCKET -> ErrorCode.BUCKET_UNAVAILABLE;
            case FENCED -> ErrorCode.BACKUP_FENCED;
          };
      return ServiceError.of(code, message);
    }
  }

  BackupException(Cause kind, String message) {
    super(message);
    this.kind = kind;
  }

  static BackupException retriable(String message) {
    return new BackupException(Cause.CLUSTER, message);
  }

  static BackupException noLeader(int group) {
    return retriable(
        (group == METADATA_GROUP ? "the metadata group" : "data group " + group)
            + " has no reachable leader");
  }
}
