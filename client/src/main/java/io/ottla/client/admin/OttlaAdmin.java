package io.ottla.client.admin;

import io.ottla.client.OttlaException;
import io.ottla.client.ServerAddress;
import io.ottla.client.TopicPartition;
import io.ottla.client.wire.Fields;
import io.ottla.client.wire.Readiness;
import io.ottla.client.wire.Request;
import io.ottla.client.wire.Response;
import io.ottla.client.wire.Transport;
import java.io.InputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Manages the clusters, topics, consumer groups and offsets of a deployment, and reports its
 * health. Every call is one request and waits for the answer. A failed request is not repeated: the
 * call throws an {@link OttlaException}. A cluster's name may be null where a topic or group is
 * named, if only one cluster can be meant. Thread-safe.
 */
public final class OttlaAdmin implements AutoCloseable {
  private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(60);
  private static final int NOT_READY = 503;

  private final Transport transport;
  private final Duration timeout;

  /**
   * Creates an administrator of the server at a URL. Sends nothing before the first call.
   *
   * @param url the server's URL, for example {@code http://127.0.0.1:8080}
   */
  public OttlaAdmin(String url) {
    this(url, DEFAULT_TIMEOUT);
  }

  /**
   * Creates an administrator of the server at a URL. Sends nothing before the first call.
   *
   * @param url the server's URL
   * @param timeout the longest time that an answer may take; creating a cluster takes seconds
   */
  public OttlaAdmin(String url, Duration timeout) {
    this(ServerAddress.of(url), timeout);
  }

  /**
   * Creates an administrator of a server. Sends nothing before the first call.
   *
   * @param server the server's URL with credentials for it
   */
  public OttlaAdmin(ServerAddress server) {
    this(server, DEFAULT_TIMEOUT);
  }

  private OttlaAdmin(ServerAddress server, Duration timeout) {
    this.transport = new Transport(server);
    this.timeout = timeout;
  }

  /**
   * Creates a cluster and waits until it can be used.
   *
   * @param cluster the settings of the cluster
   * @return the new cluster
   */
  public ClusterDescription createCluster(NewCluster cluster) {
    return ClusterDescription.of(send(Request.post("cluster").json(cluster.document())));
  }

  /**
   * Has the brokers of a cluster listen on other ports for Kafka's clients.
   *
   * @param cluster the cluster's name
   * @param port the first port, 0 for any free ones, or {@link NewCluster#NO_KAFKA_PORT}
   * @return the cluster after the change
   */
  public ClusterDescription moveKafkaPorts(String cluster, int port) {
    Object change = NewCluster.kafkaPort(port);
    return ClusterDescription.of(send(Request.patch("cluster", cluster).json(change)));
  }

  /**
   * Returns all clusters.
   *
   * @return the clusters by name, without their topics
   */
  public List<ClusterDescription> listClusters() {
    return send(Request.get("cluster")).objects("clusters", ClusterDescription::of);
  }

  /**
   * Returns one cluster with its topics.
   *
   * @param cluster the cluster's name
   * @return the cluster
   */
  public ClusterDescription describeCluster(String cluster) {
    return ClusterDescription.of(send(Request.get("cluster", cluster)));
  }

  /**
   * Stops a cluster and deletes its files.
   *
   * @param cluster the cluster's name
   */
  public void deleteCluster(String cluster) {
    send(Request.delete("cluster", cluster));
  }

  /**
   * Stops a broker. The other brokers continue to serve its partitions.
   *
   * @param cluster the cluster's name
   * @param broker the broker's number
   * @param mode the way to stop the broker
   * @return the broker's state now; the same if the broker was stopped before
   */
  public BrokerState stopBroker(String cluster, int broker, BrokerState.StopMode mode) {
    Map<String, Object> body = Map.of("mode", mode.name().toLowerCase(Locale.ROOT));
    return BrokerState.of(send(ofBroker(cluster, broker, "stop").json(body)));
  }

  /**
   * Starts a broker that was stopped.
   *
   * @param cluster the cluster's name
   * @param broker the broker's number
   * @return the broker's state now; the same if the broker was running before
   */
  public BrokerState startBroker(String cluster, int broker) {
    return BrokerState.of(send(ofBroker(cluster, broker, "start")));
  }

  private static Request ofBroker(String cluster, int broker, String what) {
    return Request.post("cluster", cluster, "brokers", Integer.toString(broker), what);
  }

  /**
   * Creates a topic and waits until all its partitions can be written.
   *
   * @param topic the settings of the topic
   * @return the new topic
   */
  public TopicDescription createTopic(NewTopic topic) {
    return TopicDescription.of(send(Request.post("topic").json(topic.document())));
  }

  /**
   * Returns the topics of a cluster, including internal ones.
   *
   * @param cluster the cluster's name; null for the topics of all clusters
   * @return the topics by name
   */
  public List<TopicDescription> listTopics(@Nullable String cluster) {
    return send(Request.get("topic").query("cluster", cluster))
        .objects("topics", TopicDescription::of);
  }

  /**
   * Returns one topic with its partitions and their replicas.
   *
   * @param cluster the cluster's name; null if only one can be meant
   * @param topic the topic's name
   * @return the topic
   */
  public TopicDescription describeTopic(@Nullable String cluster, String topic) {
    return TopicDescription.of(send(Request.get("topic", topic).query("cluster", cluster)));
  }

  /**
   * Changes a topic.
   *
   * @param cluster the cluster's name; null if only one can be meant
   * @param topic the topic's name
   * @param changes the settings to change
   * @return the topic after the changes
   */
  public TopicDescription alterTopic(@Nullable String cluster, String topic, TopicChanges changes) {
    Map<String, Object> body = new LinkedHashMap<>();
    put(body, "cluster", cluster);
    changes.document().forEach((name, value) -> put(body, name, value));
    return TopicDescription.of(send(Request.patch("topic", topic).json(body)));
  }

  /**
   * Deletes a topic and its records.
   *
   * @param cluster the cluster's name; null if only one can be meant
   * @param topic the topic's name
   */
  public void deleteTopic(@Nullable String cluster, String topic) {
    send(Request.delete("topic", topic).query("cluster", cluster));
  }

  /**
   * Deletes the oldest events of a topic, for ever. Later events continue from their offsets.
   *
   * @param cluster the cluster's name; null if only one can be meant
   * @param topic the topic's name
   * @param partition the partition's number; null for all
   * @param before the first offset of the partition that stays; null to delete all present events
   * @return what is left
   */
  public RemainingEvents deleteEvents(
      @Nullable String cluster, String topic, @Nullable Integer partition, @Nullable Long before) {
    return RemainingEvents.of(
        send(
            Request.delete("topic", topic, "events")
                .query("cluster", cluster)
                .query("partition", partition)
                .query("before", before)));
  }

  /**
   * Returns the consumer groups of a cluster.
   *
   * @param cluster the cluster's name; null for the groups of all clusters
   * @return the groups by name
   */
  public List<GroupListing> listGroups(@Nullable String cluster) {
    return send(Request.get("group").query("cluster", cluster)).objects("groups", GroupListing::of);
  }

  /**
   * Returns one consumer group with its members and its progress.
   *
   * @param cluster the cluster's name; null if only one can be meant
   * @param group the group's name
   * @return the group
   */
  public GroupDescription describeGroup(@Nullable String cluster, String group) {
    return GroupDescription.of(send(Request.get("group", group).query("cluster", cluster)));
  }

  /**
   * Deletes a consumer group that has no active members, and its commits.
   *
   * @param cluster the cluster's name; null if only one can be meant
   * @param group the group's name
   */
  public void deleteGroup(@Nullable String cluster, String group) {
    send(Request.delete("group", group).query("cluster", cluster));
  }

  /**
   * Returns the progress of a consumer group in a topic.
   *
   * @param cluster the cluster's name; null if only one can be meant
   * @param group the group's name
   * @param topic the topic's name
   * @return the progress in each partition
   */
  public GroupOffsets groupOffsets(@Nullable String cluster, String group, String topic) {
    return GroupOffsets.of(
        send(
            Request.get("offset")
                .query("cluster", cluster)
                .query("group", group)
                .query("topic", topic)));
  }

  /**
   * Returns the progress of a consumer's group in the consumer's topics.
   *
   * @param consumerId the consumer's number
   * @return the progress in each partition
   */
  public GroupOffsets consumerOffsets(long consumerId) {
    return GroupOffsets.of(send(Request.get("offset").query("consumer_id", consumerId)));
  }

  /**
   * Commits all records that a consumer was given so far.
   *
   * @param consumerId the consumer's number
   * @return the offsets that are committed now
   */
  public CommittedOffsets commitOffsets(long consumerId) {
    return commit(Map.of("consumer_id", consumerId));
  }

  /**
   * Commits exact offsets of partitions that a consumer owns.
   *
   * @param consumerId the consumer's number
   * @param offsets the next offset to read, by partition; at least one entry
   * @return the offsets that are committed now
   */
  public CommittedOffsets commitOffsets(long consumerId, Map<TopicPartition, Long> offsets) {
    Map<String, Object> body = new LinkedHashMap<>();
    put(body, "consumer_id", consumerId);
    put(body, "offsets", list(offsets));
    return commit(body);
  }

  /**
   * Sets the committed offsets of a consumer group that has no active members.
   *
   * @param cluster the cluster's name; null if only one can be meant
   * @param group the group's name; the group need not exist
   * @param topic the topic's name
   * @param to the new position: {@code earliest}, {@code latest}, milliseconds since 1970 or an ISO
   *     time
   * @return the offsets that are committed now
   */
  public CommittedOffsets resetOffsets(
      @Nullable String cluster, String group, String topic, String to) {
    Map<String, Object> body = ofGroup(cluster, group, topic);
    put(body, "to", Objects.requireNonNull(to, "to"));
    return commit(body);
  }

  /**
   * Sets the committed offsets of some partitions, for a consumer group that has no active members.
   *
   * @param cluster the cluster's name; null if only one can be meant
   * @param group the group's name; the group need not exist
   * @param topic the topic's name
   * @param offsets the next offset to read, by partition; at least one entry
   * @return the offsets that are committed now
   */
  public CommittedOffsets resetOffsets(
      @Nullable String cluster, String group, String topic, Map<Integer, Long> offsets) {
    Map<TopicPartition, Long> ofTopic = new LinkedHashMap<>();
    offsets.forEach((number, offset) -> ofTopic.put(new TopicPartition(topic, number), offset));
    Map<String, Object> body = ofGroup(cluster, group, topic);
    put(body, "offsets", list(ofTopic));
    return commit(body);
  }

  /**
   * Begins a backup of a cluster, which the server streams while it works. The caller reads the
   * stream to its end and closes it. The backup can only be trusted after it was checked, as {@code
   * ./ottla backup} does.
   *
   * @param cluster the cluster's name
   * @param topics the topics to back up; empty for all
   * @param maxBytesPerSecond how much the server reads in a second; null for the server's default
   * @return the backup, a tar file
   */
  public InputStream backup(String cluster, List<String> topics, @Nullable Long maxBytesPerSecond) {
    return transport.download(
        Request.get("cluster", cluster, "backup")
            .query("topics", joined(topics))
            .query("max_bytes_per_second", maxBytesPerSecond)
            .timeout(timeout));
  }

  /**
   * Restores topics from a backup. Waits until the topics are there, however long it takes. The
   * commits of consumer groups are restored, too, unless the topic gets a new name.
   *
   * @param backup the backup, which is read and closed
   * @param cluster the cluster that gets the topics; null for the one in the backup. It is created
   *     if it does not exist
   * @param topics the topics to restore; empty for all
   * @param as a new name for the topic, if only one is restored; null to keep the name
   * @return the restored topics
   */
  public RestoredBackup restore(
      InputStream backup, @Nullable String cluster, List<String> topics, @Nullable String as) {
    return restore(backup, cluster, topics, as, as == null);
  }

  /**
   * Restores topics from a backup, with or without the commits of consumer groups.
   *
   * @param backup the backup, which is read and closed
   * @param cluster the cluster that gets the topics; null for the one in the backup
   * @param topics the topics to restore; empty for all
   * @param as a new name for the topic, if only one is restored; null to keep the name
   * @param commits whether the groups get their commits in the restored topics
   * @return the restored topics
   */
  public RestoredBackup restore(
      InputStream backup,
      @Nullable String cluster,
      List<String> topics,
      @Nullable String as,
      boolean commits) {
    Request request =
        Request.post("restore")
            .query("cluster", cluster)
            .query("topics", joined(topics))
            .query("as", as)
            .query("commits", commits)
            .header("Content-Type", "application/x-tar");
    return RestoredBackup.of(Fields.of(transport.upload(request, backup).orThrow()));
  }

  private static @Nullable String joined(List<String> names) {
    return names.isEmpty() ? null : String.join(",", names);
  }

  private static Map<String, Object> ofGroup(@Nullable String cluster, String group, String topic) {
    Map<String, Object> body = new LinkedHashMap<>();
    put(body, "cluster", cluster);
    put(body, "group", group);
    put(body, "topic", topic);
    return body;
  }

  private static List<Map<String, Object>> list(Map<TopicPartition, Long> offsets) {
    List<Map<String, Object>> list = new ArrayList<>();
    offsets.forEach(
        (partition, offset) -> {
          Map<String, Object> one = new LinkedHashMap<>();
          one.put("topic", partition.topic());
          one.put("partition", partition.partition());
          one.put("offset", offset);
          list.add(one);
        });
    return list;
  }

  private CommittedOffsets commit(Map<String, Object> body) {
    return CommittedOffsets.of(send(Request.post("offset").json(body)));
  }

  /**
   * Creates a token. Only an administrator may do this.
   *
   * @param token the settings of the token
   * @return the token, with the secret text that the server does not keep
   */
  public TokenDescription createToken(NewToken token) {
    return TokenDescription.of(send(Request.post("token").json(token.document())));
  }

  /**
   * Returns all tokens. Only an administrator may do this.
   *
   * @return the tokens, without their secret texts
   */
  public List<TokenDescription> listTokens() {
    return send(Request.get("token")).objects("tokens", TokenDescription::of);
  }

  /**
   * Revokes a token. Its connections end within a second. Only an administrator may do this.
   *
   * @param token the token's name or id
   */
  public void revokeToken(String token) {
    send(Request.delete("token", token));
  }

  /**
   * Returns the nodes of the deployment.
   *
   * @return the nodes by number
   */
  public List<NodeDescription> listNodes() {
    return send(Request.get("node")).objects("nodes", NodeDescription::of);
  }

  /**
   * Gives the place of a lost node to a new one that waits to join. The new node's brokers are
   * rebuilt from those of the other nodes.
   *
   * @param node the number of the lost node
   * @return the nodes by number
   */
  public List<NodeDescription> replaceNode(int node) {
    return send(Request.post("node", Integer.toString(node), "replace"))
        .objects("nodes", NodeDescription::of);
  }

  /**
   * Returns true if the server answers; otherwise throws an {@link OttlaException}.
   *
   * @return true
   */
  public boolean isLive() {
    send(Request.get("health", "live"));
    return true;
  }

  /**
   * Asks the server whether every group of every cluster has a leader.
   *
   * @return the server's readiness, with the reasons if it is not ready
   */
  public Readiness readiness() {
    Response response = transport.send(Request.get("health", "ready").timeout(timeout));
    if (response.status() != NOT_READY) {
      return new Readiness(List.of(), texts(response.orThrow().json(), "warnings"));
    }
    OttlaException problem = response.failure();
    List<String> reasons = texts(problem.attributes(), "reasons");
    return new Readiness(reasons.isEmpty() ? List.of(problem.getMessage()) : reasons, List.of());
  }

  private static List<String> texts(Map<String, Object> document, String name) {
    return document.get(name) instanceof List<?> texts
        ? texts.stream().map(String::valueOf).toList()
        : List.of();
  }

  private Fields send(Request request) {
    return Fields.of(transport.send(request.timeout(timeout)).orThrow());
  }

  private static void put(Map<String, Object> body, String name, @Nullable Object value) {
    if (value != null) {
      body.put(name, value);
    }
  }

  @Override
  public void close() {
    transport.close();
  }
}
