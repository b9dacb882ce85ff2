package io.ottla.http.handler.backup;

import static io.ottla.security.authorization.Action.OPERATE;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.ottla.cluster.backup.archive.EventRange;
import io.ottla.cluster.backup.restore.RestoreProgress;
import io.ottla.http.codec.Fields;
import io.ottla.http.json.IsoTime;
import io.ottla.http.problem.Problem;
import io.ottla.http.routing.Plans;
import io.ottla.http.routing.Request;
import io.ottla.http.routing.Route;
import io.ottla.http.wire.response.Reply;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.security.authorization.Action;
import io.ottla.service.Services;
import io.ottla.service.admin.backup.BackupListing;
import io.ottla.service.admin.backup.BackupProgress;
import io.ottla.service.admin.backup.BackupSelector;
import io.ottla.service.admin.backup.CreateBackup;
import io.ottla.service.admin.backup.LeaseStatus;
import io.ottla.service.admin.backup.RestorableTopic;
import io.ottla.service.admin.backup.RestoreBackup;
import io.ottla.service.admin.backup.RestoreStatus;
import io.ottla.state.metadata.RestoreRecord;
import io.ottla.storage.bucket.BucketUrl;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import tools.jackson.databind.util.RawValue;

/** Backup and restore routes. Thread-safe. */
public final class BackupRoutes {
  private static final Set<String> RESTORE_FIELDS =
      Set.of(
          "cluster",
          "from",
          "at",
          "take_over",
          "drill",
          "rewind",
          "force",
          "dry_run",
          "accept_loss",
          "topics",
          "into",
          "as",
          "commits",
          "queues");

  private final Services services;

  public BackupRoutes(Services services) {
    this.services = services;
  }

  public List<Route> routes() {
    return List.of(
        Route.of("GET", "/backup", this::list).requires(OPERATE),
        Route.of("POST", "/backup/init", this::initialize).requires(OPERATE),
        Route.of("POST", "/backup/list", this::listAt).requires(OPERATE),
        Route.of("DELETE", "/backup/{name}", this::delete).requires(OPERATE),
        Route.of("GET", "/backup/{name}/leases", this::leases).requires(OPERATE),
        Route.of("DELETE", "/backup/{name}/leases/{holder}", this::retire).requires(OPERATE),
        Route.of("GET", "/backup/{name}/progress", this::progress).requires(OPERATE),
        Route.of("POST", "/cluster/{name}/backup", this::backUp).requires(OPERATE),
        Route.of("GET", "/restore", this::listRestores).requires(OPERATE),
        Route.of("GET", "/restore/{id}", this::restoreStatus).requires(OPERATE),
        Route.of("POST", "/restore", this::restore).requires(OPERATE));
  }

  record BackupListJson(
      String bucket,
      List<BackupEntryJson> clusters,
      Optional<String> error,
      @JsonInclude(JsonInclude.Include.NON_EMPTY) List<DeletedTopicJson> deletedTopics) {}

  record DeletedTopicJson(
      String cluster, String name, UUID topicId, Instant deletedAt, boolean recreated) {
    static DeletedTopicJson of(RestorableTopic topic) {
      return new DeletedTopicJson(
          topic.cluster(), topic.name(), topic.id(), topic.deletedAt(), topic.isRecreated());
    }
  }

  record BackupEntryJson(
      String name,
      UUID id,
      String state,
      Optional<Instant> oldestRestorePoint,
      Optional<Instant> newestRestorePoint,
      OptionalLong lagMs,
      Optional<String> error,
      Optional<List<DamageJson>> damage,
      Optional<Instant> checkedAt,
      Optional<String> erasureWarning) {
    static BackupEntryJson of(BackupListing.Entry entry, Optional<String> erasureWarning) {
      return new BackupEntryJson(
          entry.name(),
          entry.id(),
          entry.state().name().toLowerCase(Locale.ROOT),
          entry.oldestRestorePoint(),
          entry.newestRestorePoint(),
          entry.lagMs(),
          entry.error(),
          entry.damage().map(objects -> objects.stream().map(DamageJson::of).toList()),
          entry.checkedAt(),
          erasureWarning);
    }
  }

  record DamageJson(
      String object,
      Optional<String> topic,
      Optional<Integer> partition,
      Optional<Long> firstOffset,
      Optional<Long> lastOffset,
      String reason) {
    static DamageJson of(BackupListing.Damage damage) {
      Optional<EventRange> range = damage.unavailable();
      return new DamageJson(
          damage.key(),
          range.map(EventRange::topic),
          range.map(EventRange::partition),
          range.map(EventRange::firstOffset),
          range.map(EventRange::lastOffset),
          damage.reason().text());
    }
  }

  /** {@code GET /backup}: lists the backups in the server's bucket. */
  private Reply list(Request request) {
    request.fields(Set.of());
    return listingOf(Optional.empty());
  }

  /**
   * {@code POST /backup/list}: lists the backups at another location. The server sends its
   * credentials there, so this is not a GET, which a link could trigger.
   */
  private Reply listAt(Request request) {
    Fields fields = request.fields(Set.of("from"));
    if (!fields.has("from")) {
      throw fields.missing("from");
    }
    return listingOf(parseLocation(request, fields, "from"));
  }

  private Reply listingOf(Optional<BucketUrl> from) {
    BackupListing listing = services.backups().list(from);
    return Reply.json(
        200,
        new BackupListJson(
            listing.bucket(),
            listing.clusters().stream()
                .map(entry ->
                    BackupEntryJson.of(
                        entry,
                        from.isEmpty()
                            ? services.backups().erasureWarning(entry)
                            : Optional.empty()))
                .toList(),
            listing.error(),
            services.backups().restorableTopics(listing).stream()
                .map(DeletedTopicJson::of)
                .toList()));
  }

  record InitializedJson(Optional<String> warning) {}

  /** {@code POST /backup/init}: makes the configured location a bucket. */
  private Reply initialize(Request request) {
    boolean isForced = request.fields(Set.of("force")).bool("force").orElse(false);
    return Reply.json(200, new InitializedJson(services.backups().initialize(isForced)));
  }

  /** {@code DELETE /backup/{name}}: deletes the backup of a cluster that no longer exists. */
  private Reply delete(Request request) {
    return Plans.noContent(
        request.fields(Plans.fields("force")),
        consent -> services.deleteBackup().delete(request.pathParameter(0), consent));
  }

  record LeasesJson(List<LeaseJson> leases) {}

  record LeaseJson(UUID holder, String state, boolean local, Instant expiresAt) {
    static LeaseJson of(LeaseStatus lease) {
      return new LeaseJson(
          lease.holder(),
          lease.state().name().toLowerCase(Locale.ROOT),
          lease.isLocal(),
          lease.expiresAt());
    }
  }

  /** {@code GET /backup/{name}/leases}: lists the clusters that may need a backup. */
  private Reply leases(Request request) {
    request.fields(Set.of());
    List<LeaseStatus> leases = services.deleteBackup().leases(request.pathParameter(0));
    return Reply.json(200, new LeasesJson(leases.stream().map(LeaseJson::of).toList()));
  }

  /** {@code DELETE /backup/{name}/leases/{holder}}: retires a holder that will never run again. */
  private Reply retire(Request request) {
    return Plans.noContent(
        request.fields(Plans.fields()),
        consent ->
            services
                .deleteBackup()
                .retire(request.pathParameter(0), request.pathParameter(1), consent));
  }

  record BackupProgressJson(String phase, long doneBytes, long totalBytes) {}

  /** {@code GET /backup/{name}/progress}: describes a running backup or deletion. */
  private Reply progress(Request request) {
    request.fields(Set.of());
    BackupProgress step = services.backups().progress(request.pathParameter(0));
    return Reply.json(
        200, new BackupProgressJson(step.phase(), step.doneBytes(), step.totalBytes()));
  }

  record RestorePointJson(
      String cluster,
      long restorePoint,
      Instant time,
      @JsonInclude(JsonInclude.Include.NON_EMPTY) List<EventRange> lost) {}

  /**
   * {@code POST /cluster/{name}/backup}: waits for a restore point that has all acknowledged
   * changes.
   */
  private Reply backUp(Request request) {
    Fields fields = request.fields(Plans.fields("to", "take_over", "accept_loss"));
    Optional<BucketUrl> to = parseLocation(request, fields, "to");
    boolean takesOver = fields.bool("take_over").orElse(false);
    boolean acceptsLoss = fields.bool("accept_loss").orElse(false);
    if ((takesOver || acceptsLoss) && to.isPresent()) {
      throw fields.invalid(
          takesOver ? "take_over" : "accept_loss", "cannot be combined with \"to\"");
    }
    String cluster = request.pathParameter(0);
    return Plans.reply(
        fields,
        consent -> {
          services.createBackup().preflight(cluster, acceptsLoss).require(consent);
          CreateBackup.CompletedBackup backup =
              to.isPresent()
                  ? services.createBackup().backUpTo(cluster, to.get())
                  : services.createBackup().backUp(cluster, takesOver, acceptsLoss);
          return Reply.json(
              200,
              new RestorePointJson(
                  backup.cluster(), backup.restorePoint(), backup.time(), backup.lost()));
        });
  }

  record RestoresJson(List<RestoreJson> restores) {}

  record RestoreJson(
      UUID id,
      String state,
      boolean dryRun,
      Instant startedAt,
      Optional<BackupProgressJson> progress,
      Optional<RawValue> result,
      Optional<RawValue> error) {
    static RestoreJson of(RestoreStatus status) {
      RestoreRecord record = status.record();
      String outcome = record.failure().isPresent() ? "failed" : "succeeded";
      return new RestoreJson(
          record.id(),
          record.hasEnded() ? outcome : "running",
          record.isDryRun(),
          Instant.ofEpochMilli(record.startedAtMs()),
          status
              .progress()
              .map(step ->
                  new BackupProgressJson(step.phase(), step.doneBytes(), step.totalBytes())),
          record.report().map(RawValue::new),
          record
              .failure()
              .map(failure -> new RawValue(Problem.of(failure.toError()).toJson().toString())));
    }
  }

  /** {@code GET /restore}: lists the latest restores. */
  private Reply listRestores(Request request) {
    request.fields(Set.of());
    List<RestoreStatus> restores = services.restoreBackup().list();
    return Reply.json(200, new RestoresJson(restores.stream().map(RestoreJson::of).toList()));
  }

  /** {@code GET /restore/{id}}: returns the progress or outcome of a restore. */
  private Reply restoreStatus(Request request) {
    request.fields(Set.of());
    return Reply.json(
        200, RestoreJson.of(services.restoreBackup().status(request.pathParameter(0))));
  }

  /** {@code POST /restore}: starts to restore a cluster or topics. */
  private Reply restore(Request request) {
    Fields fields = request.fields(RESTORE_FIELDS);
    var selector =
        new BackupSelector(
            parseLocation(request, fields, "from"),
            fields.text("cluster"),
            parseTime(fields),
            fields.bool("accept_loss").orElse(false));
    boolean isDryRun = fields.bool("dry_run").orElse(false);
    boolean isOfTopics = fields.has("topics") || fields.has("into") || fields.has("as");
    RestoreBackup restores = services.restoreBackup();
    RestoreStatus started =
        isOfTopics
            ? restores.restoreTopics(
                selector, parseTopicsRequest(fields), isDryRun, RestoreProgress.NONE)
            : restores.restoreCluster(
                selector, parseClusterRequest(fields), isDryRun, RestoreProgress.NONE);
    return Reply.json(202, RestoreJson.of(started))
        .withHeader("Location", "/restore/" + started.record().id());
  }

  private static RestoreBackup.ClusterRequest parseClusterRequest(Fields fields) {
    for (String name : List.of("commits", "queues")) {
      if (fields.has(name)) {
        throw fields.invalid(name, "applies only to a restore of topics");
      }
    }
    return new RestoreBackup.ClusterRequest(
        fields.bool("take_over").orElse(false),
        fields.bool("drill").orElse(false),
        fields.bool("rewind").orElse(false),
        fields.bool("force").orElse(false));
  }

  private static RestoreBackup.RestoreRequest parseTopicsRequest(Fields fields) {
    for (String name : List.of("take_over", "drill", "rewind")) {
      if (fields.bool(name).orElse(false)) {
        throw fields.invalid(name, "applies only to a restore of an entire cluster");
      }
    }
    return new RestoreBackup.RestoreRequest(
        fields.text("into"),
        parseTopics(fields),
        fields.text("as"),
        fields.bool("commits"),
        parseReplaysQueues(fields),
        fields.bool("force").orElse(false));
  }

  private static boolean parseReplaysQueues(Fields fields) {
    return switch (fields.text("queues").orElse("continue")) {
      case "continue" -> false;
      case "replay" -> true;
      default -> throw fields.invalid("queues", "must be continue or replay");
    };
  }

  /**
   * Parses {@code topics}, a list or a comma-separated string. Returns an empty list if it is
   * absent.
   */
  private static List<String> parseTopics(Fields fields) {
    List<String> names =
        fields.oneOrMoreTexts("topics").stream()
            .flatMap(text -> Arrays.stream(text.split(",", -1)))
            .toList();
    if (fields.has("topics") && (names.isEmpty() || names.contains(""))) {
      throw fields.invalid("topics", "must list one or more topic names");
    }
    return names;
  }

  private static Optional<Instant> parseTime(Fields fields) {
    Optional<Instant> time = fields.text("at").flatMap(IsoTime::parse);
    if (fields.has("at") && time.isEmpty()) {
      throw fields.invalid("at", "must be an ISO 8601 time such as 2026-01-31T12:00:00Z");
    }
    return time;
  }

  private static Optional<BucketUrl> parseLocation(Request request, Fields fields, String name) {
    Optional<String> text = fields.text(name);
    if (text.isEmpty()) {
      return Optional.empty();
    }
    BucketUrl url;
    try {
      url = BucketUrl.parse(text.get());
    } catch (IllegalArgumentException e) {
      throw fields.invalid(name, "must name " + BucketUrl.SYNTAX);
    }
    if (url instanceof BucketUrl.Directory && !Path.of(text.get()).isAbsolute()) {
      throw fields.invalid(name, "must be an absolute path on the server, or an s3:// URL");
    }
    // The server would send signed requests to any address, bypassing the restrictions on webhooks.
    // With a key of the caller's choice, it would write objects that the caller can make
    // unreadable.
    if (url instanceof BucketUrl.S3 s3
        && (s3.endpoint().isPresent() || s3.kmsKey().isPresent())
        && !request.permissions().allows(Action.ADMINISTER)) {
      throw ServiceError.of(
              ErrorCode.FORBIDDEN,
              "a location with an endpoint or a kms_key requires the admin role")
          .inField(name)
          .exception();
    }
    return Optional.of(url);
  }
}
