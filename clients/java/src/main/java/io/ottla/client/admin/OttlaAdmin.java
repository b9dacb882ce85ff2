package io.ottla.client.admin;

import io.ottla.client.Experimental;
import io.ottla.client.Internal;
import io.ottla.client.OttlaException;
import io.ottla.client.ServerAddress;
import io.ottla.client.TopicPartition;
import io.ottla.client.wire.Fields;
import io.ottla.client.wire.Request;
import io.ottla.client.wire.Transport;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The admin client, which manages a deployment's clusters, topics, queues, consumer groups and
 * tokens, and checks its health. Thread-safe.
 *
 * <p>Each call sends one request, or one for each page of a list, and, unless documented otherwise,
 * blocks for up to 60 s. Failed requests are not retried; they throw {@link OttlaException}.
 * Methods that take a topic, queue or group accept a null cluster name. It means the cluster that
 * had the topic first, or else the default cluster.
 */
@Experimental
public final class OttlaAdmin implements AutoCloseable {

  private final Transport transport;

  /**
   * Creates an admin client. Does not connect until the first call.
   *
   * @param url the server URL, such as {@code http://127.0.0.1:8080}
   */
  public OttlaAdmin(String url) {
    this(ServerAddress.of(url));
  }

  /**
   * Creates an admin client. Does not connect until the first call.
   *
   * @param server the server address and credentials
   */
  public OttlaAdmin(ServerAddress server) {
    this(new Transport(server));
  }

  private OttlaAdmin(Transport transport) {
    this.transport = transport;
  }

  /**
   * {@return a client that uses the CLI's connection}
   *
   * @param transport of the internal type {@code Transport}, which an exported signature must not
   *     name. It is closed with the client
   */
  @Internal
  public static OttlaAdmin using(AutoCloseable transport) {
    return new OttlaAdmin((Transport) transport);
  }

  /**
   * Creates a cluster and waits until it is ready.
   *
   * @param name up to 100 letters, digits, dots, hyphens and underscores
   * @param settings the settings accepted by {@code POST /cluster}
   * @return the new cluster
   */
  public ClusterDescription createCluster(String name, Settings settings) {
    return ClusterDescription.of(send(settings.addTo(Request.post("cluster").field("name", name))));
  }

  /**
   * Changes a cluster.
   *
   * @param cluster the cluster name
   * @param changes the settings accepted by {@code PATCH /cluster/NAME}
   * @return the cluster after the change
   */
  public ClusterDescription alterCluster(String cluster, Settings changes) {
    return ClusterDescription.of(send(changes.addTo(Request.patch("cluster", cluster))));
  }

  /** {@return the clusters, sorted by name and without their topics} */
  public List<ClusterDescription> listClusters() {
    return in(null).list("cluster", ClusterDescription::of);
  }

  /**
   * {@return a description of the cluster with its topics}
   *
   * @param cluster the cluster name
   */
  public ClusterDescription describeCluster(String cluster) {
    return ClusterDescription.of(send(Request.get("cluster", cluster)));
  }

  /**
   * Stops a cluster and deletes its files.
   *
   * @param cluster the cluster name
   * @param force whether to proceed even if queues or webhooks lose unfinished jobs or dead
   *     letters. Otherwise the request then fails with {@code data_loss_not_allowed}
   */
  public void deleteCluster(String cluster, boolean force) {
    delete(Request.delete("cluster", cluster).query("force", force ? true : null));
  }

  /**
   * Deletes an offline cluster whose name is lost, and whose files have been moved away.
   *
   * @param logDirectory the cluster's directory, relative to the data directory
   */
  public void deleteOfflineCluster(String logDirectory) {
    delete(Request.delete("cluster").query("log_directory", logDirectory));
  }

  /**
   * Stops a broker, unless it is already stopped. The other brokers continue to serve its
   * partitions.
   *
   * @param cluster the cluster name
   * @param broker the broker id
   * @param mode how to stop the broker
   * @return the broker's resulting state
   */
  public BrokerState stopBroker(String cluster, int broker, BrokerState.StopMode mode) {
    return stopBroker(cluster, broker, mode, false);
  }

  /**
   * Like {@link #stopBroker(String, int, BrokerState.StopMode)}, which fails with {@code
   * data_loss_not_allowed} if a majority needs the broker.
   *
   * @param cluster the cluster name
   * @param broker the broker id
   * @param mode how to stop it
   * @param force whether to proceed even if the cluster loses a majority
   * @return the broker's new state
   */
  public BrokerState stopBroker(
      String cluster, int broker, BrokerState.StopMode mode, boolean force) {
    String modeName = mode.name().toLowerCase(Locale.ROOT);
    return BrokerState.of(
        send(
            AdminRequests.broker(cluster, broker, "stop")
                .field("mode", modeName)
                .field("force", force ? true : null)));
  }

  /**
   * Starts a broker, unless it is already running.
   *
   * @param cluster the cluster name
   * @param broker the broker id
   * @return the broker's resulting state
   */
  public BrokerState startBroker(String cluster, int broker) {
    return BrokerState.of(send(AdminRequests.broker(cluster, broker, "start")));
  }

  /**
   * Creates a queue.
   *
   * @param cluster the cluster name; null to let the server choose
   * @param queue the queue name
   * @param topics the source topics
   * @param settings the settings accepted by {@code POST /queue}
   * @return the new queue
   */
  public QueueDescription createQueue(
      @Nullable String cluster, String queue, List<String> topics, Settings settings) {
    Request request = Request.post("queue").field("name", queue).field("topics", topics);
    return QueueDescription.of(send(settings.addTo(request.query("cluster", cluster))));
  }

  /**
   * {@return the queues, including webhooks}
   *
   * @param cluster the cluster name; null for all clusters
   */
  public List<QueueDescription> listQueues(@Nullable String cluster) {
    return in(cluster).list("queue", QueueDescription::of);
  }

  /**
   * {@return a description of the queue}
   *
   * @param cluster the cluster name; null to let the server choose
   * @param queue the queue name
   */
  public QueueDescription describeQueue(@Nullable String cluster, String queue) {
    return QueueDescription.of(send(Request.get("queue", queue).query("cluster", cluster)));
  }

  /**
   * Changes a queue.
   *
   * @param cluster the cluster name; null to let the server choose
   * @param queue the queue name
   * @param changes the settings accepted by {@code PATCH /queue/NAME}
   * @return the queue after the change
   */
  public QueueDescription alterQueue(@Nullable String cluster, String queue, Settings changes) {
    return QueueDescription.of(
        send(changes.addTo(Request.patch("queue", queue).query("cluster", cluster))));
  }

  /**
   * Deletes a queue, but not its topics.
   *
   * @param cluster the cluster name; null to let the server choose
   * @param queue the queue name
   * @param force whether to proceed even if it has unfinished jobs or dead letters. Otherwise the
   *     request then fails with {@code data_loss_not_allowed}
   */
  public void deleteQueue(@Nullable String cluster, String queue, boolean force) {
    in(cluster).delete(Request.delete("queue", queue).query("force", force ? true : null));
  }

  /**
   * {@return the operations on jobs, which are usable until this client is closed}
   *
   * @param cluster the cluster name; null to let the server choose
   */
  public Jobs jobs(@Nullable String cluster) {
    return new Jobs(in(cluster));
  }

  /**
   * {@return the operations that erase events by key, which are usable until this client is closed}
   *
   * @param cluster the cluster name; null to let the server choose
   */
  public Erasures erasures(@Nullable String cluster) {
    return new Erasures(in(cluster));
  }

  /**
   * {@return the operations on outgoing webhooks, which are usable until this client is closed}
   *
   * @param cluster the cluster name; null to let the server choose
   */
  public Webhooks webhooks(@Nullable String cluster) {
    return new Webhooks(in(cluster));
  }

  /**
   * {@return the operations on incoming webhooks, which are usable until this client is closed}
   *
   * @param cluster the cluster name; null to let the server choose
   */
  public IncomingWebhooks incomingWebhooks(@Nullable String cluster) {
    return new IncomingWebhooks(in(cluster));
  }

  /**
   * {@return the operations on schedules, which are usable until this client is closed}
   *
   * @param cluster the cluster name; null to let the server choose
   */
  public Schedules schedules(@Nullable String cluster) {
    return new Schedules(in(cluster));
  }

  /**
   * {@return the operations on a schema registry, which are usable until this client is closed}
   *
   * @param cluster the cluster name
   */
  public Schemas schemas(String cluster) {
    return new Schemas(transport, cluster);
  }

  /**
   * Creates a topic and waits until all its partitions are writable.
   *
   * @param cluster the cluster name; null to use the default cluster, or to create {@code main} if
   *     none exists
   * @param name up to 249 letters, digits, dots, hyphens and underscores
   * @param settings the settings accepted by {@code POST /topic}
   * @return the new topic
   */
  public TopicDescription createTopic(@Nullable String cluster, String name, Settings settings) {
    Request request = Request.post("topic").field("name", name).field("cluster", cluster);
    return TopicDescription.of(send(settings.addTo(request)));
  }

  /**
   * {@return the topics of a cluster, including internal ones, sorted by name}
   *
   * @param cluster the cluster name; null for the topics of all clusters
   */
  public List<TopicDescription> listTopics(@Nullable String cluster) {
    return in(cluster).list("topic", TopicDescription::of);
  }

  /**
   * {@return the size and the lag of the topics of a cluster}
   *
   * @param cluster the cluster name; null for the topics of all clusters
   */
  public List<TopicTotals> listTopicTotals(@Nullable String cluster) {
    return in(cluster).listSummaries("topic", TopicTotals::of);
  }

  /**
   * {@return a description of the topic with its partitions and their replicas}
   *
   * @param cluster the cluster name; null to let the server choose
   * @param topic the topic name
   */
  public TopicDescription describeTopic(@Nullable String cluster, String topic) {
    return TopicDescription.of(send(Request.get("topic", topic).query("cluster", cluster)));
  }

  /**
   * Changes a topic.
   *
   * @param cluster the cluster name; null to let the server choose
   * @param topic the topic name
   * @param changes the settings to change, and optionally {@code force}
   * @return the topic after the changes
   */
  public TopicDescription alterTopic(@Nullable String cluster, String topic, Settings changes) {
    Request request = Request.patch("topic", topic).field("cluster", cluster);
    return TopicDescription.of(send(changes.addTo(request)));
  }

  /**
   * Deletes a topic and its records.
   *
   * @param cluster the cluster name; null to let the server choose
   * @param topic the topic name
   * @param force whether to proceed even if queues or webhooks lose unfinished jobs or dead
   *     letters. Otherwise the request then fails with {@code data_loss_not_allowed}
   */
  public void deleteTopic(@Nullable String cluster, String topic, boolean force) {
    in(cluster).delete(Request.delete("topic", topic).query("force", force ? true : null));
  }

  /**
   * Permanently deletes the oldest events of a partition. Their offsets are not reused.
   *
   * @param cluster the cluster name; null to let the server choose
   * @param topic the topic name
   * @param partition the partition number
   * @param beforeOffset the first offset to keep
   * @param force whether to proceed even if queues or webhooks lose unfinished jobs or dead
   *     letters. Otherwise the request then fails with {@code data_loss_not_allowed}
   * @return the remaining offset range
   */
  public RemainingEvents deleteEvents(
      @Nullable String cluster, String topic, int partition, long beforeOffset, boolean force) {
    return RemainingEvents.of(
        send(
            AdminRequests.deletion(cluster, topic, partition, force)
                .query("before", beforeOffset)));
  }

  /**
   * Permanently deletes all current events of a topic or partition. Their offsets are not reused.
   *
   * @param cluster the cluster name; null to let the server choose
   * @param topic the topic name
   * @param partition the partition number; null for all partitions
   * @param force whether to proceed even if queues or webhooks lose unfinished jobs or dead
   *     letters. Otherwise the request then fails with {@code data_loss_not_allowed}
   * @return the remaining offset ranges
   */
  public RemainingEvents deleteAllEvents(
      @Nullable String cluster, String topic, @Nullable Integer partition, boolean force) {
    return RemainingEvents.of(
        send(AdminRequests.deletion(cluster, topic, partition, force).query("all", true)));
  }

  /**
   * {@return the consumer groups of a cluster, sorted by name}
   *
   * @param cluster the cluster name; null for the groups of all clusters
   */
  public List<GroupListing> listGroups(@Nullable String cluster) {
    return in(cluster).listSummaries("group", GroupListing::of);
  }

  /**
   * {@return a description of the consumer group with its members, offsets and lag}
   *
   * @param cluster the cluster name; null to let the server choose
   * @param group the group name
   */
  public GroupDescription describeGroup(@Nullable String cluster, String group) {
    return GroupDescription.of(send(Request.get("group", group).query("cluster", cluster)));
  }

  /**
   * Deletes a consumer group that has no active members, and its committed offsets.
   *
   * @param cluster the cluster name; null to let the server choose
   * @param group the group name
   */
  public void deleteGroup(@Nullable String cluster, String group) {
    delete(Request.delete("group", group).query("cluster", cluster));
  }

  /**
   * {@return the open transactions of Kafka producers, sorted by cluster and id}
   *
   * @param cluster the cluster name; null for the transactions of all clusters
   */
  public List<TransactionListing> listTransactions(@Nullable String cluster) {
    return in(cluster).list("transaction", TransactionListing::of);
  }

  /**
   * Aborts an open transaction, and fences its producer.
   *
   * @param cluster the cluster name; null to let the server choose
   * @param transactionalId the producer's {@code transactional.id}
   */
  public void abortTransaction(@Nullable String cluster, String transactionalId) {
    delete(Request.delete("transaction", transactionalId).query("cluster", cluster));
  }

  /**
   * Deletes transactional ids that have no open transaction. Fails if none matches.
   *
   * @param cluster the cluster name; null to let the server choose
   * @param name a {@code transactional.id}, or a prefix
   * @param isPrefix whether to delete all ids that start with the name
   * @param minIdle how long an id must have been unused; zero for any
   */
  public void deleteTransactionalIds(
      @Nullable String cluster, String name, boolean isPrefix, Duration minIdle) {
    delete(
        Request.delete("transactional-id")
            .query("cluster", cluster)
            .query(isPrefix ? "prefix" : "name", name)
            .query("idle_ms", minIdle.toMillis()));
  }

  /**
   * {@return the usage of each limit on replicated state}
   *
   * @param cluster the cluster name; null to let the server choose
   */
  public LimitsReport describeLimits(@Nullable String cluster) {
    return LimitsReport.of(send(Request.get("limits").query("cluster", cluster)));
  }

  /** {@return what needs attention, among the resources that the caller may describe} */
  public ProblemList describeProblems() {
    return ProblemList.of(send(Request.get("problems")));
  }

  /** {@return what takes the space in the data directories of all nodes} */
  public DiskList describeDisks() {
    return DiskList.of(send(Request.get("disks")));
  }

  /**
   * Deletes an owner's idle HTTP producers, and the state of its idle Kafka producers.
   *
   * @param cluster the cluster name; null to let the server choose
   * @param owner the owner, such as {@code token:app}
   * @param minIdle the minimum idle time, which should exceed the time for which producers retry
   * @return the number of HTTP producers that were deleted
   */
  public int deleteProducers(@Nullable String cluster, String owner, Duration minIdle) {
    return send(Request.delete("producer")
            .query("cluster", cluster)
            .query("owner", owner)
            .query("idle_ms", minIdle.toMillis()))
        .integer("deleted");
  }

  /**
   * Deletes a consumer group's committed offsets in a topic to which no active member subscribes.
   *
   * @param cluster the cluster name; null to let the server choose
   * @param group the group name
   * @param topic the topic name
   */
  public void deleteOffsets(@Nullable String cluster, String group, String topic) {
    delete(
        Request.delete("offset")
            .query("cluster", cluster)
            .query("group", group)
            .query("topic", topic));
  }

  /**
   * {@return the offsets and lag of a consumer group in a topic, by partition}
   *
   * @param cluster the cluster name; null to let the server choose
   * @param group the group name
   * @param topic the topic name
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
   * {@return the offsets and lag of a consumer's group in the consumer's topics, by partition}
   *
   * @param consumerId the consumer id
   */
  public GroupOffsets consumerOffsets(long consumerId) {
    return GroupOffsets.of(send(Request.get("offset").query("consumer_id", consumerId)));
  }

  /**
   * Commits a consumer's current positions, which cover all records delivered to it so far.
   *
   * @param consumerId the consumer id
   * @return the committed offsets
   */
  public CommittedOffsets commitOffsets(long consumerId) {
    return commit(Request.post("offset").field("consumer_id", consumerId));
  }

  /**
   * Commits explicit offsets for partitions assigned to a consumer.
   *
   * @param consumerId the consumer id
   * @param offsets the next offset to read, by partition; must not be empty
   * @return the committed offsets
   */
  public CommittedOffsets commitOffsets(long consumerId, Map<TopicPartition, Long> offsets) {
    return commit(Request.post("offset").field("consumer_id", consumerId).offsets(offsets));
  }

  /**
   * Commits a part of a poll's response. Never lowers a committed offset.
   *
   * @param consumerId the consumer id
   * @param cursor the cursor of the response that delivered the records
   * @param offsets the next offset to read, by partition; not empty, and at most the cursor's
   * @return the committed offsets
   * @throws OttlaException with code {@code not_assigned} if one of the partitions has since been
   *     reassigned, or its topic deleted; nothing is committed then
   */
  public CommittedOffsets commitOffsets(
      long consumerId, String cursor, Map<TopicPartition, Long> offsets) {
    Request request = Request.post("offset").field("consumer_id", consumerId);
    return commit(request.field("cursor", cursor).offsets(offsets));
  }

  /**
   * Sets the committed offsets of a consumer group that has no active members.
   *
   * @param cluster the cluster name; null to let the server choose
   * @param group the group name; the group need not exist
   * @param topic the topic name
   * @param to the new position: {@code earliest}, {@code latest}, epoch milliseconds or an ISO 8601
   *     time
   * @return the committed offsets
   */
  public CommittedOffsets resetOffsets(
      @Nullable String cluster, String group, String topic, String to) {
    return commit(
        AdminRequests.reset(cluster, group, topic).field("to", Objects.requireNonNull(to, "to")));
  }

  /**
   * Sets the committed offsets of some partitions, for a consumer group that has no active members.
   *
   * @param cluster the cluster name; null to let the server choose
   * @param group the group name; the group need not exist
   * @param topic the topic name
   * @param offsets the next offset to read, by partition; must not be empty
   * @return the committed offsets
   */
  public CommittedOffsets resetOffsets(
      @Nullable String cluster, String group, String topic, Map<Integer, Long> offsets) {
    Map<TopicPartition, Long> partitionOffsets = new LinkedHashMap<>();
    offsets.forEach(
        (partition, offset) -> partitionOffsets.put(new TopicPartition(topic, partition), offset));
    return commit(AdminRequests.reset(cluster, group, topic).offsets(partitionOffsets));
  }

  /**
   * Commits past the event at which a group is blocked, even if it has active members. Fails with
   * {@code not_blocked} unless the event has a {@link PartitionProgress#failure} and is the next.
   *
   * @param cluster the cluster name; null to let the server choose
   * @param group the group name
   * @param partition the event's partition
   * @param offset the event's offset
   * @return the new committed offset
   */
  public CommittedOffsets skipEvent(
      @Nullable String cluster, String group, TopicPartition partition, long offset) {
    return commit(
        Request.post("group", group, "skip")
            .field("cluster", cluster)
            .field("topic", partition.topic())
            .field("partition", partition.partition())
            .field("offset", offset));
  }

  private CommittedOffsets commit(Request request) {
    return CommittedOffsets.of(send(request));
  }

  /**
   * Creates a token. Requires the admin role.
   *
   * @param token the token's settings
   * @return the token including its secret, which the server does not store
   */
  public TokenDescription createToken(NewToken token) {
    return TokenDescription.of(send(token.toRequest()));
  }

  /** {@return all tokens, without their secrets} Requires the admin role. */
  public List<TokenDescription> listTokens() {
    return in(null).list("token", TokenDescription::of);
  }

  /**
   * Revokes a token. Its connections are closed within a second. Requires the admin role.
   *
   * @param token the token name or id
   */
  public void revokeToken(String token) {
    revokeToken(token, false);
  }

  /**
   * Like {@link #revokeToken(String)}, which fails with {@code data_loss_not_allowed} for the last
   * token with the role admin.
   *
   * @param token the token's name or id
   * @param force whether to revoke even that token
   */
  public void revokeToken(String token, boolean force) {
    delete(Request.delete("token", token).query("force", force ? true : null));
  }

  /**
   * Checks that the server is live.
   *
   * @throws OttlaException if the server does not respond or returns an error
   */
  public void checkLive() {
    Readiness.requireStatus(send(Request.get("health", "live")), "live");
  }

  /** {@return whether every Raft group of every cluster has a leader, with the reasons if not} */
  public Readiness readiness() {
    return Readiness.of(() -> send(Request.get("health", "ready")));
  }

  /** {@return the operations on manifests, which are usable until this client is closed} */
  public Manifests manifests() {
    return new Manifests(transport);
  }

  private ClusterClient in(@Nullable String cluster) {
    return new ClusterClient(transport, cluster);
  }

  private Fields send(Request request) {
    return in(null).send(request);
  }

  private void delete(Request request) {
    in(null).delete(request);
  }

  @Override
  public void close() {
    transport.close();
  }
}
