package io.ottla.server.config;

import io.ottla.cluster.listener.AdvertisedAddress;
import io.ottla.security.authorization.Permissions;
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
 * The table of all settings. From its lines follow the keys of the configuration file, the
 * variables, the flags and their help, and {@code ./ottla config}.
 *
 * <p>A new setting is a line here, and a {@link Configuration#get} where it has its effect.
 */
public final class Settings {
  private static final Map<String, Setting<?>> BY_KEY = new LinkedHashMap<>();

  /** The importance of a message in the log. */
  public enum LogLevel {
    OFF,
    ERROR,
    WARN,
    INFO,
    DEBUG,
    TRACE
  }

  /** The form of a line in the log. */
  public enum LogFormat {
    TEXT,
    JSON
  }

  public static final Setting<String> HOST =
      with(
          "host",
          ValueType.text(),
          "127.0.0.1",
          "The address to listen on. One that other machines reach needs tls and tokens or oidc.");

  public static final Setting<Integer> PORT =
      with("port", ValueType.number(0, 65_535), "8080", "The port; 0 stands for any free one.");

  public static final Setting<OptionalInt> KAFKA_PORT =
      with(
          "kafka_port",
          ValueType.portOrOff(),
          "9092",
          "The first port for Kafka's clients; each broker has one. It is that of the first cluster"
              + " that does not choose one.");

  public static final Setting<List<AdvertisedAddress>> KAFKA_ADVERTISED =
      without(
          "kafka_advertised",
          ValueType.withCommas(ValueType.advertised()),
          "Where Kafka's clients are told to connect, for each broker of this server. One address"
              + " with a port makes one port serve all brokers. If it is not set: host, or with"
              + " 0.0.0.0 the host of peer, the certificate's first name, or an address of this"
              + " machine.");

  public static final Setting<Boolean> KAFKA_AUTO_CREATE_TOPICS =
      with(
          "kafka_auto_create_topics",
          ValueType.trueOrFalse(),
          "false",
          "Creates a topic when one of Kafka's clients first wants to use it, if the caller may"
              + " create it. Kafka calls this auto.create.topics.enable.");

  public static final Setting<List<Path>> DATA_DIR =
      with(
          "data_dir",
          ValueType.listOf(ValueType.path()),
          "ottla-data",
          "The directory for all data. Several spread the brokers over several disks.");

  public static final Setting<Path> TOKENS =
      without(
          "tokens",
          ValueType.path(),
          "The file of tokens. With it, every request needs one. ./ottla token makes them.");

  public static final Setting<Path> TLS_CERT =
      without(
          "tls.cert",
          ValueType.path(),
          "The server's certificate, and those that vouch for it (PEM). It is read again when it"
              + " changes.");

  public static final Setting<Path> TLS_KEY =
      without(
          "tls.key",
          ValueType.path(),
          "The private key of the certificate (PEM, without a password).");

  public static final Setting<Path> TLS_CLIENT_CA =
      without(
          "tls.client_ca",
          ValueType.path(),
          "The certificates that vouch for clients (PEM). Clients may then connect with a"
              + " certificate instead of a token.");

  public static final Setting<Map<String, Permissions>> TLS_CLIENT_RIGHTS =
      without(
          "tls.client_rights",
          ValueType.mapTo(ValueType.rights()),
          "The rights of each name in a client's certificate.");

  public static final Setting<List<String>> ALLOWED_HOSTS =
      without(
          "allowed_hosts",
          ValueType.listOf(ValueType.text()),
          "More names under which the server may be asked without TLS, such as a proxy's.");

  public static final Setting<List<String>> ALLOWED_ORIGINS =
      without(
          "allowed_origins",
          ValueType.listOf(ValueType.origin()),
          "The origins of other sites whose pages may use the server: https://app.example.org.");

  public static final Setting<List<String>> WEBHOOK_HOSTS =
      without(
          "webhook_hosts",
          ValueType.listOf(ValueType.text()),
          "The hosts to which webhooks may send without TLS, or at a private address.");

  public static final Setting<String> PEER =
      without(
          "peer",
          ValueType.text(),
          "The address on which the other nodes reach this one, such as 10.0.0.1:9091. It spreads"
              + " the deployment over several machines.");
  public static final Setting<List<String>> JOIN =
      without(
          "join",
          ValueType.withCommas(ValueType.text()),
          "The peer addresses of the first nodes; the same list on each of them. A later node names"
              + " any that run.");
  public static final Setting<String> ZONE =
      without(
          "zone",
          ValueType.text(),
          "The name of this node's rack or zone. The replicas of a partition go to different"
              + " zones.");
  public static final Setting<Duration> NODE_LOST_AFTER =
      with(
          "node_lost_after",
          ValueType.duration("10s", "87600h"),
          "30m",
          "The silence after which a node's brokers are made again on other nodes, if there are"
              + " more than three.");
  public static final Setting<Path> PEER_TLS =
      without(
          "peer_tls",
          ValueType.path(),
          "The directory with this node's identity among the others: ca.pem, node.pem and"
              + " node-key.pem (PEM). ./ottla certs makes them.");
  public static final Setting<Boolean> INSECURE =
      with(
          "insecure",
          ValueType.trueOrFalse(),
          "false",
          "Whether other machines may reach the server without TLS, or without authentication.");

  public static final Setting<String> OIDC_ISSUER =
      without(
          "oidc.issuer",
          ValueType.url(),
          "The URL of an identity provider whose tokens (JWT) count, too.");

  public static final Setting<String> OIDC_AUDIENCE =
      with(
          "oidc.audience",
          ValueType.text(),
          "ottla",
          "The name by which the provider's tokens mean this server.");

  public static final Setting<String> OIDC_KEYS =
      without(
          "oidc.keys",
          ValueType.text(),
          "A file or URL with the provider's public keys. If it is not set, the issuer says"
              + " where.");

  public static final Setting<String> OIDC_CLAIM =
      with("oidc.claim", ValueType.text(), "groups", "The claim whose values give rights.");

  public static final Setting<Map<String, Permissions>> OIDC_RIGHTS =
      without("oidc.rights", ValueType.mapTo(ValueType.rights()), "The rights of each value.");

  public static final Setting<Long> DISK_RESERVE =
      without(
          "disk_reserve",
          ValueType.size("0B", "1024TiB"),
          "The space that is kept free on each disk. With less free space, publishing gets 507. If"
              + " it is not set: 1GiB or 2 % of the disk, at most 16GiB and a tenth of the disk.");

  public static final Setting<Long> MEMORY =
      without(
          "memory",
          ValueType.size("128MiB", "64TiB"),
          "The heap of the server, on which many limits depend. If it is not set: 512MiB.");

  public static final Setting<LogLevel> LOG_LEVEL =
      with(
          "log.level",
          ValueType.oneOf(LogLevel.class),
          "info",
          "The least important messages of Ottla that are logged. Libraries log from warn on.");

  public static final Setting<Map<String, LogLevel>> LOG_LEVELS =
      without(
          "log.levels",
          ValueType.mapTo(ValueType.oneOf(LogLevel.class)),
          "The levels of single loggers, such as io.ottla.http or org.apache.ratis.");

  public static final Setting<LogFormat> LOG_FORMAT =
      with(
          "log.format",
          ValueType.oneOf(LogFormat.class),
          "text",
          "The form of the log on standard error: lines for people, or a JSON object per line.");

  public static final Setting<String> LOG_ACCESS =
      with(
          "log.access",
          ValueType.wordOrPath("off", "log"),
          "off",
          "Where each request is logged: nowhere, in the log, or in a file of its own.");

  public static final Setting<String> LOG_AUDIT =
      with(
          "log.audit",
          ValueType.wordOrPath("off", "log"),
          "log",
          "Where changes by operators and refused callers are logged: nowhere, in the log, or in a"
              + " file of its own.");

  public static final Setting<Integer> LIMIT_CONNECTIONS =
      without(
          "limits.connections",
          ValueType.number(1, 1_000_000),
          "The connections that are served at once; others wait."
              + " If it is not set, as many as the heap and the file descriptors allow.");

  public static final Setting<Integer> LIMIT_CONNECTIONS_PER_ADDRESS =
      without(
          "limits.connections_per_address",
          ValueType.number(1, 1_000_000),
          "The connections of one address; others get 429. If it is not set: half of all, and no"
              + " limit for this machine.");

  public static final Setting<Integer> LIMIT_STREAMS =
      without(
          "limits.streams",
          ValueType.number(1, 1_000_000),
          "The streams that are served at once; others get 429. If it is not set: nine tenths of"
              + " the connections.");

  public static final Setting<Integer> LIMIT_STREAMS_PER_ADDRESS =
      without(
          "limits.streams_per_address",
          ValueType.number(1, 1_000_000),
          "The streams of one address; others get 429. If it is not set: half of all, and no limit"
              + " for this machine.");

  public static final Setting<List<InetAddress>> PROXIES =
      without(
          "limits.proxies",
          ValueType.listOf(ValueType.address()),
          "The addresses of proxies, which have the connections of many clients. No limit per"
              + " address holds for them.");

  public static final Setting<Long> LIMIT_REQUEST_BODY =
      with(
          "limits.request_body",
          ValueType.size("1KiB", "16MiB"),
          "16MiB",
          "The largest body of a request, decoded. Uploads of lines have no such limit.");

  public static final Setting<Duration> LIMIT_REQUEST_TIMEOUT =
      with(
          "limits.request_timeout",
          ValueType.duration("1s", "1h"),
          "1m",
          "The time in which a request has to arrive, from its first line to its last byte.");

  public static final Setting<Duration> LIMIT_READER_TIMEOUT =
      with(
          "limits.reader_timeout",
          ValueType.duration("1s", "1h"),
          "30s",
          "The time in which a client has to take a piece of an answer.");

  public static final Setting<Duration> LIMIT_IDLE_TIMEOUT =
      with(
          "limits.idle_timeout",
          ValueType.duration("1s", "1d"),
          "5m",
          "The time for which a connection may have no request, or an upload may be silent.");

  public static final Setting<Integer> LIMIT_TOPIC_PARTITIONS =
      with(
          "limits.topic_partitions",
          ValueType.number(1, 1_000),
          "1000",
          "The most partitions that a topic can be given. Topics that have more keep them.");

  private Settings() {}

  /** Adds a setting with a default. */
  private static <T> Setting<T> with(
      String key, ValueType<T> type, String defaultText, String description) {
    return add(new Setting<>(key, type, Optional.of(defaultText), description));
  }

  /** Adds a setting that may have no value. */
  private static <T> Setting<T> without(String key, ValueType<T> type, String description) {
    return add(new Setting<>(key, type, Optional.empty(), description));
  }

  private static <T> Setting<T> add(Setting<T> setting) {
    BY_KEY.put(setting.key(), setting);
    return setting;
  }

  /** Returns all settings, in the order of the table. */
  static Collection<Setting<?>> all() {
    return Collections.unmodifiableCollection(BY_KEY.values());
  }

  /** Returns the setting with this key. */
  static Optional<Setting<?>> find(String key) {
    return Optional.ofNullable(BY_KEY.get(key));
  }
}
