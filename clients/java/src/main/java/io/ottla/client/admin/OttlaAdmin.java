package io.ottla.client.admin;

import io.ottla.client.OttlaException;
import io.ottla.client.ServerAddress;
import io.ottla.client.TopicPartition;
import io.ottla.client.wire.Fields;
import io.ottla.client.wire.Request;
import io.ottla.client.wire.Response;
import io.ottla.client.wire.Transport;
import java.io.InputStream;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Manages the clusters, topics, consumer groups and offsets of a deployment, and reports its
 * health. Every call is one request and waits up to 60 s for the answer. A failed request is not
 * repeated: the call throws an {@link OttlaException}. A cluster's name may be null where a topic
 * or group is named, if only one cluster can be meant. Thread-safe.
 */
public final class OttlaAdmin implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final int NOT_READY = 503;

  private final Transport transport;

  /**
   * Creates an administrator of the server at a URL. Sends nothing before the first call.
   *
   * @param url the server's URL, for example {@code http://127.0.0.1:8080}
   */
  public OttlaAdmin(String url) {
    this(ServerAddress.of(url));
  }

  /**
   * Creates an administrator of a server. Sends nothing before the first call.
   *
   * @param server the server's URL with credentials for it
   */
  public OttlaAdmin(ServerAddress server) {
    this.transport = new Transport(server);
  }

  /**
   * Creates a cluster and waits until it can be used.
   *
   * @param name up to 100 letters, digits, dots, hyphens and underscores
   * @param settings the settings of {@code POST /cluster}
   * @return the new cluster
   */
  public ClusterDescription createCluster(String name, Settings settings) {
    return ClusterDescription.of(send(settings.addTo(Request.post("cluster").field("name", name))));
  }

  /**
   * Changes a cluster.
   *
   * @param cluster the cluster's name
   * @param changes the settings of {@code PATCH /cluster/NAME}
   * @return the cluster after the change
   */
  public ClusterDescription alterCluster(String cluster, Settings changes) {
    return ClusterDescription.of(send(changes.addTo(Request.patch("cluster", cluster))));
  }

  /** {@return the clusters by name, without their topics} */
  public List<ClusterDescription> listClusters() {
    return send(Request.get("cluster")).objects("clusters", ClusterDescription::of);
  }

  /**
   * {@return one cluster with its topics}
   *
   * @param cluster the cluster's name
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
    String how = mode.name().toLowerCase(Locale.ROOT);
    return BrokerState.of(send(ofBroker(cluster, broker, "stop").field("mode", how)));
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
   * Creates a queue.
   *
   * @param cluster the cluster's name, or null
   * @param queue the queue's name
   * @param topics the topics that it works off
   * @param settings the settings of {@code POST /queue}
   * @return the new queue
   */
  public QueueDescription createQueue(
      @Nullable String cluster, String queue, List<String> topics, Settings settings) {
    Request request = Request.post("queue").field("name", queue).field("topics", topics);
    return QueueDescription.of(send(settings.addTo(request.query("cluster", cluster))));
  }

  /**
   * {@return the queues, webhooks among them}
   *
   * @param cluster the cluster's name; null for all clusters
   */
  public List<QueueDescription> listQueues(@Nullable String cluster) {
    return send(Request.get("queue").query("cluster", cluster))
        .objects("queues", QueueDescription::of);
  }

  /**
   * {@return one queue}
   *
   * @param cluster the cluster's name, or null
   * @param queue the queue's name
   */
  public QueueDescription describeQueue(@Nullable String cluster, String queue) {
    return QueueDescription.of(send(Request.get("queue", queue).query("cluster", cluster)));
  }

  /**
   * Changes a queue.
   *
   * @param cluster the cluster's name, or null
   * @param queue the queue's name
   * @param changes the settings of {@code PATCH /queue/NAME}
   * @return the queue after the change
   */
  public QueueDescription alterQueue(@Nullable String cluster, String queue, Settings changes) {
    return QueueDescription.of(
        send(changes.addTo(Request.patch("queue", queue).query("cluster", cluster))));
  }

  /**
   * Deletes a queue. Its topics stay.
   *
   * @param cluster the cluster's name, or null
   * @param queue the queue's name
   */
  public void deleteQueue(@Nullable String cluster, String queue) {
    send(Request.delete("queue", queue).query("cluster", cluster));
  }

  /**
   * Gives all dead letters of a queue to its workers again.
   *
   * @param cluster the cluster's name, or null
   * @param queue the queue's name
   * @return the number of these events
   */
  public long redrive(@Nullable String cluster, String queue) {
    return send(Request.post("queue", queue, "redrive").query("cluster", cluster)).number("count");
  }

  /**
   * Creates a topic and waits until all its partitions can be written.
   *
   * @param cluster the cluster's name; null for the only one. If there is none, {@code main} is
   *     created
   * @param name up to 249 letters, digits, dots, hyphens and underscores
   * @param settings the settings of {@code POST /topic}
   * @return the new topic
   */
  public TopicDescription createTopic(@Nullable String cluster, String name, Settings settings) {
    Request request = Request.post("topic").field("name", name).field("cluster", cluster);
    return TopicDescription.of(send(settings.addTo(request)));
  }

  /**
   * {@return the topics of a cluster, including internal ones, by name}
   *
   * @param cluster the cluster's name; null for the topics of all clusters
   */
  public List<TopicDescription> listTopics(@Nullable String cluster) {
    return send(Request.get("topic").query("cluster", cluster))
        .objects("topics", TopicDescription::of);
  }

  /**
   * {@return one topic with its partitions and their replicas}
   *
   * @param cluster the cluster's name; null if only one can be meant
   * @param topic the topic's name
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
  public TopicDescription alterTopic(@Nullable String cluster, String topic, Settings changes) {
    Request request = Request.patch("topic", topic).field("cluster", cluster);
    return TopicDescription.of(send(changes.addTo(request)));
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
   * {@return the consumer groups of a cluster, by name}
   *
   * @param cluster the cluster's name; null for the groups of all clusters
   */
  public List<GroupListing> listGroups(@Nullable String cluster) {
    return send(Request.get("group").query("cluster", cluster)).objects("groups", GroupListing::of);
  }

  /**
   * {@return one consumer group with its members and its progress}
   *
   * @param cluster the cluster's name; null if only one can be meant
   * @param group the group's name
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
   * {@return the progress of a consumer group in a topic, by partition}
   *
   * @param cluster the cluster's name; null if only one can be meant
   * @param group the group's name
   * @param topic the topic's name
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
   * {@return the progress of a consumer's group in the consumer's topics, by partition}
   *
   * @param consumerId the consumer's number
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
    return commit(Request.post("offset").field("consumer_id", consumerId));
  }

  /**
   * Commits exact offsets of partitions that a consumer owns.
   *
   * @param consumerId the consumer's number
   * @param offsets the next offset to read, by partition; at least one entry
   * @return the offsets that are committed now
   */
  public CommittedOffsets commitOffsets(long consumerId, Map<TopicPartition, Long> offsets) {
    return commit(Request.post("offset").field("consumer_id", consumerId).offsets(offsets));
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
    return commit(ofGroup(cluster, group, topic).field("to", Objects.requireNonNull(to, "to")));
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
    return commit(ofGroup(cluster, group, topic).offsets(ofTopic));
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
            .timeout(TIMEOUT));
  }

  /**
   * Restores topics from a backup, however long it takes. A missing cluster is created.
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

  private static Request ofGroup(@Nullable String cluster, String group, String topic) {
    return Request.post("offset")
        .field("cluster", cluster)
        .field("group", group)
        .field("topic", topic);
  }

  private CommittedOffsets commit(Request request) {
    return CommittedOffsets.of(send(request));
  }

  /**
   * Creates a token. Only an administrator may do this.
   *
   * @param token the settings of the token
   * @return the token, with the secret text that the server does not keep
   */
  public TokenDescription createToken(NewToken token) {
    return TokenDescription.of(send(token.request()));
  }

  /** {@return all tokens, without their secret texts} Only an administrator may do this. */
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

  /** {@return the nodes of the deployment, by number} */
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

  /** {@return the brokers that move between nodes now} */
  public List<BrokerMove> listMoves() {
    return send(Request.get("node")).objects("moves", BrokerMove::of);
  }

  /**
   * Has all brokers leave a node, or ends that. Does not wait for them.
   *
   * @param node the number of the node
   * @param drains false lets the node have brokers again
   * @return the nodes by number
   */
  public List<NodeDescription> drainNode(int node, boolean drains) {
    String id = Integer.toString(node);
    return send(drains ? Request.post("node", id, "drain") : Request.delete("node", id, "drain"))
        .objects("nodes", NodeDescription::of);
  }

  /**
   * Removes a drained node for good.
   *
   * @param node the number of the node
   * @return the nodes that are left, by number
   */
  public List<NodeDescription> removeNode(int node) {
    return send(Request.delete("node", Integer.toString(node)))
        .objects("nodes", NodeDescription::of);
  }

  /** {@return true if the server answers; otherwise throws an {@link OttlaException}} */
  public boolean isLive() {
    send(Request.get("health", "live"));
    return true;
  }

  /** {@return whether every group of every cluster has a leader, with the reasons if not} */
  public Readiness readiness() {
    Response response = transport.send(Request.get("health", "ready").timeout(TIMEOUT));
    if (response.status() != NOT_READY) {
      return new Readiness(List.of(), Fields.of(response.orThrow()).texts("warnings"));
    }
    OttlaException problem = response.failure();
    List<String> reasons = new Fields(problem.attributes()).texts("reasons");
    return new Readiness(reasons.isEmpty() ? List.of(problem.getMessage()) : reasons, List.of());
  }

  private Fields send(Request request) {
    return Fields.of(transport.send(request.timeout(TIMEOUT)).orThrow());
  }

  @Override
  public void close() {
    transport.close();
  }
}
