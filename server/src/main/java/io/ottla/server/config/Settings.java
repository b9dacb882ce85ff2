package io.ottla.server.config;

import static io.ottla.platform.stability.Stability.EXPERIMENTAL;
import static io.ottla.platform.stability.Stability.STABLE;

import io.ottla.cluster.serving.listener.AdvertisedAddress;
import io.ottla.cluster.serving.listener.ExtraListener;
import io.ottla.platform.http.ForwardProxy;
import io.ottla.platform.stability.Stability;
import io.ottla.security.authentication.RateLimits;
import io.ottla.security.authorization.Permissions;
import io.ottla.storage.bucket.BucketUrl;
import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * The definitions of all server settings. Configuration file keys, environment variables, flags,
 * help text and the output of {@code ./ottla config} are all derived from them.
 *
 * <p>To add a setting, define a constant here and read it with {@link Configuration#get} where it
 * applies.
 */
public final class Settings {
  private static final Map<String, Setting<?>> BY_KEY = new LinkedHashMap<>();

  /** The severity threshold of a logger. */
  public enum LogLevel {
    OFF,
    ERROR,
    WARN,
    INFO,
    DEBUG,
    TRACE
  }

  /** The output format of the log. */
  public enum LogFormat {
    TEXT,
    JSON
  }

  public static final Setting<Boolean> DEV =
      define(
          "dev",
          STABLE,
          ValueType.bool(),
          "false",
          "Run like a single Kafka broker, for development and tests: the cluster main has one"
              + " broker and one partition per topic. Changes the defaults of create_cluster,"
              + " kafka.auto_create_topics and insecure to true. New webhooks are not restricted.");

  public static final Setting<Boolean> CREATE_CLUSTER =
      define(
          "create_cluster",
          STABLE,
          ValueType.bool(),
          "false",
          "Create the cluster main at startup, unless a cluster exists or the bucket has a backup."
              + " Kafka clients cannot connect until there is a cluster.");

  public static final Setting<Boolean> SAFE_MODE =
      define(
          "safe_mode",
          EXPERIMENTAL,
          ValueType.bool(),
          "false",
          "Serve only administration, to end a crash loop by removing its topic or webhook."
              + " Suspends publishing, reading, deliveries, the backup, and all other tasks that"
              + " read events.");

  public static final Setting<String> HOST =
      define(
          "host",
          STABLE,
          ValueType.text(),
          "127.0.0.1",
          "The address to listen on. 127.0.0.1 includes ::1. A non-loopback address requires TLS"
              + " and authentication (token_file, oidc or client certificates).");

  public static final Setting<Integer> PORT =
      define(
          "port",
          STABLE,
          ValueType.integer(0, 65_535),
          "8080",
          "The HTTP port. Use 0 for any free port.");

  public static final Setting<OptionalInt> INGEST_PORT =
      define(
          "ingest_port",
          STABLE,
          ValueType.portOrOff(),
          "off",
          "A second HTTP port that serves only incoming webhooks, for a public proxy.");

  public static final Setting<OptionalInt> KAFKA_PORT =
      define(
          "kafka.port",
          STABLE,
          ValueType.portOrOff(),
          "9092",
          "The first Kafka port; each broker uses one port. Applies to the default cluster,"
              + " unless it specifies its own port. Use 0 for any free ports.");

  public static final Setting<List<AdvertisedAddress>> KAFKA_ADVERTISED =
      defineOptional(
          "kafka.advertised",
          STABLE,
          ValueType.commaSeparated(ValueType.advertised()),
          "The address advertised to Kafka clients for each broker of this server. A single"
              + " address with a port serves all brokers on that port. Default: host; if that is"
              + " 0.0.0.0, the host of peer, the first name in the certificate, or an address of"
              + " this machine.");

  public static final Setting<List<ExtraListener>> KAFKA_EXTRA_LISTENERS =
      defineOptional(
          "kafka.extra_listeners",
          STABLE,
          ValueType.commaSeparated(ValueType.extraListener()),
          "Additional Kafka listeners for clients in other networks, each as its first port and"
              + " its advertised address, such as 29092=ottla.");

  public static final Setting<Boolean> KAFKA_AUTO_CREATE_TOPICS =
      define(
          "kafka.auto_create_topics",
          STABLE,
          ValueType.bool(),
          "false",
          "Create a topic when a Kafka client first uses it, if the client has permission to"
              + " create it. Equivalent to auto.create.topics.enable in Kafka.");

  public static final Setting<List<Path>> DATA_DIR =
      define(
          "data_dir",
          STABLE,
          ValueType.listOf(ValueType.path()),
          "ottla-data",
          "The data directory. Specify several to distribute the brokers across disks.");

  public static final Setting<Path> TOKEN_FILE =
      defineOptional(
          "token_file",
          STABLE,
          ValueType.path(),
          "The token file. If set, requests must be authenticated. Create tokens with ./ottla"
              + " token.");

  public static final Setting<Boolean> DISABLE_AUTHENTICATION =
      define(
          "disable_authentication",
          STABLE,
          ValueType.bool(),
          "false",
          "Start without authentication, although the data directory has had it or other nodes have"
              + " it.");

  public static final Setting<Path> TLS_CERT =
      defineOptional(
          "tls.cert",
          STABLE,
          ValueType.path(),
          "The server's certificate chain (PEM). It is reloaded when the file changes.");

  public static final Setting<Path> TLS_KEY =
      defineOptional(
          "tls.key", STABLE, ValueType.path(), "The certificate's private key (PEM, unencrypted).");

  public static final Setting<Path> TLS_CLIENT_CA =
      defineOptional(
          "tls.client_ca",
          STABLE,
          ValueType.path(),
          "The CA certificates for verifying clients (PEM). If set, clients may authenticate"
              + " with a certificate instead of a token.");

  public static final Setting<Map<String, Permissions>> TLS_CLIENT_PERMISSIONS =
      defineOptional(
          "tls.client_permissions",
          STABLE,
          ValueType.mapTo(ValueType.permissions()),
          "Maps names in client certificates to permissions.");

  public static final Setting<RateLimits> TLS_CLIENT_RATE_LIMITS =
      defineOptional(
          "tls.client_rate_limits",
          STABLE,
          ValueType.rateLimits(),
          "The limits for each subject of a client certificate, such as requests_per_second=100.");

  public static final Setting<List<String>> ALLOWED_HOSTS =
      defineOptional(
          "allowed_hosts",
          STABLE,
          ValueType.listOf(ValueType.text()),
          "Additional host names that are accepted in requests without TLS, such as the name of"
              + " a proxy.");

  public static final Setting<List<String>> ALLOWED_ORIGINS =
      defineOptional(
          "allowed_origins",
          STABLE,
          ValueType.listOf(ValueType.origin()),
          "The origins that may send cross-origin (CORS) requests, such as"
              + " https://app.example.org.");

  public static final Setting<List<String>> WEBHOOK_HOSTS =
      defineOptional(
          "webhook_hosts",
          STABLE,
          ValueType.listOf(ValueType.text()),
          "The hosts that unrestricted webhooks may call without TLS or at a private address.");

  public static final Setting<List<String>> RESTRICTED_WEBHOOK_HOSTS =
      defineOptional(
          "restricted_webhook_hosts",
          STABLE,
          ValueType.listOf(ValueType.text()),
          "The hosts, as HOST or HOST:PORT, that even restricted webhooks may call without TLS or"
              + " at a private address.");

  public static final Setting<ForwardProxy> WEBHOOK_PROXY =
      defineOptional(
          "webhook_proxy",
          STABLE,
          ValueType.forwardProxy(),
          "The HTTP proxy through which webhooks reach public addresses.");

  public static final Setting<String> PEER =
      defineOptional(
          "peer",
          STABLE,
          ValueType.text(),
          "The address at which other nodes reach this node, such as 10.0.0.1:9091. Enables a"
              + " multi-node deployment.");
  public static final Setting<String> PEER_LISTEN =
      defineOptional(
          "peer_listen",
          STABLE,
          ValueType.text(),
          "The address on which this node listens for other nodes, such as 0.0.0.0:9091. By"
              + " default, that of peer.");
  public static final Setting<List<String>> JOIN =
      defineOptional(
          "join",
          STABLE,
          ValueType.commaSeparated(ValueType.text()),
          "The peer addresses of the three or more initial nodes; use the same list on each of"
              + " them. A node that joins later may list any running nodes.");
  public static final Setting<String> ZONE =
      defineOptional(
          "zone",
          STABLE,
          ValueType.text(),
          "This node's rack or zone. The replicas of a partition are placed in different zones.");
  public static final Setting<Duration> NODE_LOST_AFTER =
      define(
          "node_lost_after",
          EXPERIMENTAL,
          ValueType.duration("10s", "87600h"),
          "30m",
          "How long a node may be unreachable before its brokers are rebuilt on other nodes."
              + " Applies only with more than three nodes.");
  public static final Setting<Duration> MAX_VIEW_AGE =
      define(
          "max_view_age",
          EXPERIMENTAL,
          ValueType.duration("5s", "87600h"),
          "30s",
          "How long an isolated node keeps accepting tokens, which may have been revoked"
              + " meanwhile.");
  public static final Setting<Path> PEER_TLS =
      defineOptional(
          "peer_tls",
          STABLE,
          ValueType.path(),
          "The directory with the TLS files for connections between nodes: ca.pem, node.pem and"
              + " node-key.pem (PEM). Create them with ./ottla certs.");
  public static final Setting<Boolean> INSECURE =
      define(
          "insecure",
          STABLE,
          ValueType.bool(),
          "false",
          "Allow access from other machines without TLS or without authentication.");

  public static final Setting<String> OIDC_ISSUER =
      defineOptional(
          "oidc.issuer",
          STABLE,
          ValueType.url(),
          "The URL of an OpenID Connect provider whose tokens (JWT) are accepted.");

  public static final Setting<List<String>> OIDC_AUDIENCE =
      define(
          "oidc.audience",
          STABLE,
          ValueType.commaSeparated(ValueType.text()),
          "ottla",
          "The audiences (aud claim) that identify this server in the provider's tokens.");

  public static final Setting<String> OIDC_KEYS =
      defineOptional(
          "oidc.keys",
          STABLE,
          ValueType.urlOrPath(),
          "The file or URL of the provider's public keys (JWKS). Default: discovered from the"
              + " issuer.");

  public static final Setting<Path> OIDC_CA =
      defineOptional(
          "oidc.ca",
          STABLE,
          ValueType.path(),
          "The CA certificates (PEM) for connections to a provider with a private CA. Default:"
              + " those of the JVM.");

  public static final Setting<String> OIDC_CLAIM =
      define(
          "oidc.claim",
          STABLE,
          ValueType.text(),
          "groups",
          "The JWT claim whose values are mapped to permissions, or its path, such as"
              + " realm_access.roles.");

  public static final Setting<Map<String, Permissions>> OIDC_PERMISSIONS =
      defineOptional(
          "oidc.permissions",
          STABLE,
          ValueType.mapTo(ValueType.permissions()),
          "Maps values of the claim in oidc.claim to permissions.");

  public static final Setting<RateLimits> OIDC_RATE_LIMITS =
      defineOptional(
          "oidc.rate_limits",
          STABLE,
          ValueType.rateLimits(),
          "The limits for each subject of the provider, such as requests_per_second=100.");

  public static final Setting<String> OIDC_CONSOLE_CLIENT_ID =
      defineOptional(
          "oidc.console_client_id",
          EXPERIMENTAL,
          ValueType.text(),
          "The provider's public client through which users sign in to the console.");

  public static final Setting<String> OIDC_CONSOLE_SCOPE =
      define(
          "oidc.console_scope",
          EXPERIMENTAL,
          ValueType.text(),
          "openid profile",
          "The space-separated scopes that the console requests.");

  public static final Setting<String> OIDC_CONSOLE_AUDIENCE =
      defineOptional(
          "oidc.console_audience",
          EXPERIMENTAL,
          ValueType.text(),
          "The audience that the console requests, for providers such as Auth0 that otherwise issue"
              + " opaque tokens.");

  public static final Setting<List<Path>> OIDC_OTHER_ISSUERS =
      defineOptional(
          "oidc.other_issuers",
          EXPERIMENTAL,
          ValueType.listOf(ValueType.path()),
          "A YAML file for each further provider, with its issuer, audience, keys, ca, claim,"
              + " permissions and rate_limits.");

  public static final Setting<Map<String, String>> FILTERS =
      defineOptional(
          "filters",
          EXPERIMENTAL,
          ValueType.namedFilters(),
          "Named filters for read grants such as read:orders?mine. Must be the same on all nodes.");

  public static final Setting<Long> DISK_RESERVE =
      defineOptional(
          "disk_reserve",
          STABLE,
          ValueType.size("0B", "1024TiB"),
          "The space to keep free on each disk. Below it, publishing fails with status 507."
              + " Default: the larger of 1GiB and 2% of the disk, but at most 16GiB and 10% of"
              + " the disk.");

  public static final Setting<Duration> ERASURE_DEADLINE =
      define(
          "erasure_deadline",
          STABLE,
          ValueType.duration("1m", "365d"),
          "1d",
          "The time within which deleted events leave all files, including the journals.");

  public static final Setting<Optional<BucketUrl>> BUCKET =
      defineOptional(
          "bucket",
          STABLE,
          ValueType.orOff(ValueType.bucket()),
          "The location for continuous backup and tiered storage: s3://NAME/PREFIX, or a directory"
              + " on another disk. Must be the same on all nodes. A server that has had a bucket"
              + " needs off to start without one.");

  public static final Setting<Duration> BACKUP_INTERVAL =
      define(
          "backup.interval",
          STABLE,
          ValueType.duration("100ms", "1h"),
          "5s",
          "The time between restore points while a cluster is being written to.");

  public static final Setting<Duration> BACKUP_RETENTION =
      define(
          "backup.retention",
          STABLE,
          ValueType.duration("1m", "365d"),
          "3d",
          "How long restore points are kept. The newest one is always kept.");

  public static final Setting<Duration> BACKUP_SCRUB_INTERVAL =
      define(
          "backup.scrub_interval",
          EXPERIMENTAL,
          ValueType.duration("1s", "365d"),
          "7d",
          "The pause between scrubs, which download the newest restore point and all offloaded"
              + " segments to verify them.");

  public static final Setting<Optional<Duration>> TIERING_LOCAL_RETENTION =
      define(
          "tiering.local_retention",
          EXPERIMENTAL,
          ValueType.orOff(ValueType.duration("0ms", "3650d")),
          "off",
          "Enables tiered storage for all topics: after this time, closed segments are kept only in"
              + " the bucket. With off, only topics with remote.storage.enable are offloaded.");

  public static final Setting<Long> TIERING_CACHE =
      define(
          "tiering.cache",
          EXPERIMENTAL,
          ValueType.size("64MiB", "64TiB"),
          "1GiB",
          "The disk space for caching segments that are read from the bucket.");

  public static final Setting<Long> MEMORY =
      define(
          "memory",
          STABLE,
          ValueType.size("400MiB", "64TiB"),
          "1280MiB",
          "The memory of the whole process, from which the heap and many limits are derived. Less"
              + " than 1GiB selects the small profile. A smaller container or machine lowers the"
              + " default.");

  public static final Setting<LogLevel> LOG_LEVEL =
      define(
          "log.level",
          STABLE,
          ValueType.oneOf(LogLevel.class),
          "info",
          "The minimum level of Ottla's log messages. Libraries log at warn and above.");

  public static final Setting<Map<String, LogLevel>> LOG_LEVELS =
      defineOptional(
          "log.levels",
          EXPERIMENTAL,
          ValueType.mapTo(ValueType.oneOf(LogLevel.class)),
          "The levels of individual loggers, such as io.ottla.http or org.apache.ratis.");

  public static final Setting<LogFormat> LOG_FORMAT =
      define(
          "log.format",
          STABLE,
          ValueType.oneOf(LogFormat.class),
          "text",
          "The format of the log on standard error: plain text, or one JSON object per line.");

  public static final Setting<String> LOG_ACCESS =
      define(
          "log.access",
          EXPERIMENTAL,
          ValueType.keywordOrPath("off", "log"),
          "off",
          "The destination of the access log: off, the server log, or a separate file.");

  public static final Setting<String> LOG_AUDIT =
      define(
          "log.audit",
          EXPERIMENTAL,
          ValueType.keywordOrPath("off", "log"),
          "log",
          "The destination of the audit log, which records administrative changes and denied"
              + " requests: off, the server log, or a separate file.");

  public static final Setting<Integer> LIMIT_CONNECTIONS =
      defineOptional(
          "limits.connections",
          STABLE,
          ValueType.integer(1, 1_000_000),
          "The maximum number of concurrent connections; further connections wait. Default: as"
              + " many as the heap and the open file limit allow.");

  public static final Setting<Integer> LIMIT_CONNECTIONS_PER_ADDRESS =
      defineOptional(
          "limits.connections_per_address",
          STABLE,
          ValueType.integer(1, 1_000_000),
          "The maximum number of connections per client address; further connections get status"
              + " 429. Default: half of the total, and unlimited for local clients.");

  public static final Setting<Integer> LIMIT_STREAMS =
      defineOptional(
          "limits.streams",
          EXPERIMENTAL,
          ValueType.integer(1, 1_000_000),
          "The maximum number of concurrent streams; further streams get status 429. Default:"
              + " 90% of the connection limit.");

  public static final Setting<Integer> LIMIT_STREAMS_PER_ADDRESS =
      defineOptional(
          "limits.streams_per_address",
          EXPERIMENTAL,
          ValueType.integer(1, 1_000_000),
          "The maximum number of streams per client address; further streams get status 429."
              + " Default: half of the total, and unlimited for local clients.");

  public static final Setting<List<InetAddress>> PROXIES =
      defineOptional(
          "limits.proxies",
          STABLE,
          ValueType.listOf(ValueType.address()),
          "The addresses of proxies. They connect on behalf of many clients and are exempt from"
              + " per-address limits. Their X-Forwarded-For header names the client in logs.");

  public static final Setting<Long> LIMIT_REQUEST_BODY =
      define(
          "limits.request_body",
          STABLE,
          ValueType.size("1KiB", "16MiB"),
          "16MiB",
          "The maximum size of a request body after decompression. Does not apply to"
              + " line-delimited uploads.");

  public static final Setting<Duration> LIMIT_REQUEST_TIMEOUT =
      define(
          "limits.request_timeout",
          EXPERIMENTAL,
          ValueType.duration("1s", "1h"),
          "1m",
          "The maximum time to receive a request, from its first line to its last byte.");

  public static final Setting<Duration> LIMIT_READER_TIMEOUT =
      define(
          "limits.reader_timeout",
          EXPERIMENTAL,
          ValueType.duration("1s", "1h"),
          "30s",
          "The write timeout for slow clients: how long a client may take to read each chunk of"
              + " a response.");

  public static final Setting<Duration> LIMIT_IDLE_TIMEOUT =
      define(
          "limits.idle_timeout",
          EXPERIMENTAL,
          ValueType.duration("1s", "1d"),
          "5m",
          "How long a connection may be idle between requests, or an upload may send no data.");

  public static final Setting<Integer> LIMIT_TOPIC_PARTITIONS =
      define(
          "limits.topic_partitions",
          EXPERIMENTAL,
          ValueType.integer(1, 1_000),
          "1000",
          "The maximum number of partitions per topic. Existing topics that have more are not"
              + " affected.");

  private Settings() {}

  /** Defines a setting with a default value. */
  private static <T> Setting<T> define(
      String key, Stability stability, ValueType<T> type, String defaultText, String description) {
    return register(new Setting<>(key, stability, type, Optional.of(defaultText), description));
  }

  /** Defines a setting without a default value. */
  private static <T> Setting<T> defineOptional(
      String key, Stability stability, ValueType<T> type, String description) {
    return register(new Setting<>(key, stability, type, Optional.empty(), description));
  }

  private static <T> Setting<T> register(Setting<T> setting) {
    BY_KEY.put(setting.key(), setting);
    return setting;
  }

  /** Returns all settings in declaration order. */
  public static Collection<Setting<?>> all() {
    return Collections.unmodifiableCollection(BY_KEY.values());
  }

  /** Returns the setting with the given key, or empty if there is none. */
  static Optional<Setting<?>> find(String key) {
    return Optional.ofNullable(BY_KEY.get(key));
  }
}
