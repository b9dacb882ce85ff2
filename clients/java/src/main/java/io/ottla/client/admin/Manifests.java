package io.ottla.client.admin;

import io.ottla.client.Experimental;
import io.ottla.client.OttlaException;
import io.ottla.client.wire.Fields;
import io.ottla.client.wire.Request;
import io.ottla.client.wire.Transport;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Applies and exports manifests: YAML documents that declare topics, queues and webhooks. Requires
 * the operator role. Obtained from {@link OttlaAdmin#manifests}. Thread-safe.
 *
 * <p>Each call blocks for up to 30 minutes, because a manifest may create thousands of topics. An
 * {@link OttlaException} about the manifest has the attribute {@code line}.
 */
@Experimental
public final class Manifests {
  private static final Duration TIMEOUT = Duration.ofMinutes(30);

  private final Transport transport;

  Manifests(Transport transport) {
    this.transport = transport;
  }

  /**
   * Validates a manifest without changing anything.
   *
   * @param cluster the cluster name; may be null if there is at most one
   * @param yaml the manifest
   * @return the changes that {@link #apply} would make, including those that can delete data
   */
  public ManifestChanges dryRun(@Nullable String cluster, String yaml) {
    return ManifestChanges.of(send(post(cluster, yaml).field("dry_run", true)));
  }

  /**
   * Creates or updates the resources of a manifest. An invalid manifest changes nothing.
   * Idempotent, so a call that was interrupted by an outage can be repeated.
   *
   * @param cluster the cluster name; may be null if there is at most one
   * @param yaml the manifest
   * @param force whether to allow changes that can delete data, such as a shorter retention
   * @return the changes that were made
   */
  public ManifestChanges apply(@Nullable String cluster, String yaml, boolean force) {
    return ManifestChanges.of(send(post(cluster, yaml).field("force", force)));
  }

  /**
   * {@return a manifest of the cluster's present state, without signing secrets}
   *
   * @param cluster the cluster name; may be null if there is at most one
   * @param withUrls whether to include the URLs of webhooks, which may contain credentials
   */
  public String export(@Nullable String cluster, boolean withUrls) {
    return send(Request.get("manifest").query("cluster", cluster).query("with_urls", withUrls))
        .text("yaml");
  }

  /**
   * {@return a manifest that also has the URLs, signing secrets and custom headers of webhooks}
   *
   * @param cluster the cluster name; may be null if there is at most one
   */
  public String exportWithSecrets(@Nullable String cluster) {
    return send(Request.get("manifest").query("cluster", cluster).query("with_secrets", true))
        .text("yaml");
  }

  private static Request post(@Nullable String cluster, String yaml) {
    return Request.post("manifest").field("cluster", cluster).field("yaml", yaml);
  }

  private Fields send(Request request) {
    return transport.call(request.timeout(TIMEOUT), Fields::of);
  }
}
