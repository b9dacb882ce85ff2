package io.ottla.cli.backup;

import io.ottla.client.admin.Settings;
import io.ottla.client.wire.Fields;
import io.ottla.client.wire.Request;
import io.ottla.client.wire.Response;
import io.ottla.client.wire.Transport;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import org.jspecify.annotations.Nullable;

/**
 * Lists, creates, restores and deletes backups. Requires the operator role. Thread-safe.
 *
 * <p>The server transfers the data, so a location is an {@code s3://} URL or an absolute path on
 * the server. Calls that write or delete a backup block without a timeout, and the server continues
 * if they are interrupted.
 */
final class Backups {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final Duration NO_TIMEOUT = ChronoUnit.FOREVER.getDuration();

  private final Transport transport;

  Backups(Transport transport) {
    this.transport = transport;
  }

  /**
   * Makes the server's configured directory a bucket, and checks that the server can use it. An
   * {@code s3://} location is only checked. Idempotent.
   *
   * @param force whether to proceed although the directory's volume seems to be missing
   * @return why the directory may still be an empty mount point; null if nothing suggests that
   */
  @Nullable String initialize(boolean force) {
    Fields result = send(Request.post("backup", "init").field("force", force), TIMEOUT);
    if (!result.members().containsKey("warning")) {
      throw Response.malformed("The response field \"warning\" is missing.", null);
    }
    return result.optionalText("warning");
  }

  /**
   * {@return the backups at a location}
   *
   * @param from the location; null for the server's bucket
   */
  BackupListing status(@Nullable String from) {
    Request request =
        from == null ? Request.get("backup") : Request.post("backup", "list").field("from", from);
    return BackupListing.of(send(request, TIMEOUT));
  }

  /**
   * Returns the request for {@link #backUp}.
   *
   * @param cluster the cluster name
   * @param options the fields of {@code POST /cluster/NAME/backup}, such as {@code to}
   */
  static Request backUpRequest(String cluster, Settings options) {
    return Request.post("cluster", cluster, "backup").fields(options.asMap());
  }

  /** Waits until everything that a cluster has acknowledged is in the returned restore point. */
  RestorePoint backUp(Request request) {
    return RestorePoint.of(send(request, NO_TIMEOUT));
  }

  /**
   * Starts to restore a cluster or topics.
   *
   * @param options the fields of {@code POST /restore}, such as {@code at} and {@code topics}
   * @return the first status, with its id
   */
  RestoreStatus startRestore(Settings options) {
    return RestoreStatus.of(send(Request.post("restore").fields(options.asMap()), TIMEOUT));
  }

  /** {@return the progress or outcome of a restore} */
  RestoreStatus restoreStatus(String id) {
    return RestoreStatus.of(send(Request.get("restore", id), TIMEOUT));
  }

  /**
   * Returns the request for {@link #delete}.
   *
   * @param name the cluster name, or {@code NAME-ID} if several backups have that name
   * @param force whether to proceed although the cluster may be running elsewhere
   */
  static Request deletionRequest(String name, boolean force) {
    return Request.delete("backup", name).query("force", force);
  }

  /** Permanently deletes the backup of a cluster that is not in this deployment. */
  void delete(Request request) {
    transport.call(request.timeout(NO_TIMEOUT), Response::requireNoContent);
  }

  /**
   * {@return the leases on a backup}
   *
   * @param name the cluster name, or {@code NAME-ID} if several backups have that name
   */
  BackupLeases leases(String name) {
    return BackupLeases.of(send(Request.get("backup", name, "leases"), TIMEOUT));
  }

  /**
   * Declares that a lease holder will never run again, so that the objects that only it needs are
   * deleted. Fails with {@code backup_in_use} until its lease has expired.
   *
   * @param name the cluster name, or {@code NAME-ID} if several backups have that name
   * @param holder an id from {@link #leases}
   */
  void retire(String name, String holder) {
    transport.call(
        Request.delete("backup", name, "leases", holder).timeout(TIMEOUT),
        Response::requireNoContent);
  }

  /**
   * Returns the progress of a running call of {@link #backUp} or {@link #delete}. Fails with {@code
   * backup_not_found} if there is none.
   *
   * @param name the name that was passed to that call
   * @return its current step
   */
  BackupProgress progress(String name) {
    return BackupProgress.of(send(Request.get("backup", name, "progress"), TIMEOUT));
  }

  private Fields send(Request request, Duration timeout) {
    return transport.call(request.timeout(timeout), Fields::of);
  }
}
