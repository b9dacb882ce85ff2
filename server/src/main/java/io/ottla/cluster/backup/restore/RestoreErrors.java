package io.ottla.cluster.backup.restore;

import io.ottla.cluster.backup.archive.DamagedArchiveException;
import io.ottla.cluster.backup.archive.UnsupportedArchiveException;
import io.ottla.platform.codec.CorruptEntryException;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.replication.api.ReplicatedState.LostReplicaException;
import io.ottla.replication.copy.DiskReserveException;
import io.ottla.storage.bucket.BucketException;
import io.ottla.storage.bucket.NoSuchObjectException;
import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.segment.BucketUnavailableException;
import java.io.IOException;
import java.io.InterruptedIOException;

/** Translates the I/O failures of a restore, verification or copy for the client. Stateless. */
public final class RestoreErrors {
  /** Ends the message about a damaged segment. */
  static final String ACCEPT_LOSS_HINT =
      ". A restore with accept_loss (--accept-loss) leaves out damaged events";

  private RestoreErrors() {}

  /** Returns the error for a failure. An unreachable bucket is never reported as damage. */
  public static ServiceError of(IOException failure) {
    String message = String.valueOf(failure.getMessage());
    return switch (failure) {
      case DamagedArchiveException _,
          LostReplicaException _,
          CorruptBatchException _,
          CorruptEntryException _ ->
          ServiceError.of(ErrorCode.DAMAGED_BACKUP, "the backup is damaged: " + message);
      case UnsupportedArchiveException _ -> ServiceError.of(ErrorCode.RESTORE_FAILED, message);
      case BucketUnavailableException _
          when failure.getCause() instanceof BucketException answer
              && !(answer instanceof NoSuchObjectException) ->
          of(answer);
      case BucketUnavailableException _ ->
          ServiceError.of(ErrorCode.BUCKET_UNAVAILABLE, message + ACCEPT_LOSS_HINT);
      case BucketException _ -> ServiceError.of(ErrorCode.BUCKET_UNAVAILABLE, message);
      case DiskReserveException _ ->
          ServiceError.diskFull("the backup does not fit on the disk: " + message);
      case InterruptedIOException _ -> ServiceError.of(ErrorCode.NOT_READY, message);
      default ->
          ServiceError.of(ErrorCode.RESTORE_FAILED, "failed to process the backup: " + failure);
    };
  }
}
