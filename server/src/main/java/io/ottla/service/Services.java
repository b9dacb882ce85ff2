package io.ottla.service;

import static io.ottla.security.authorization.Action.CONSUME;
import static io.ottla.security.authorization.Action.DESCRIBE;
import static io.ottla.security.authorization.Action.OPERATE;
import static io.ottla.security.authorization.Action.PRODUCE;

import io.ottla.cluster.api.AuthorizationContext;
import io.ottla.cluster.api.AuthorizedDirectory;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicDirectory;
import io.ottla.cluster.membership.Nodes;
import io.ottla.cluster.runtime.Deployment;
import io.ottla.security.authorization.Action;
import io.ottla.security.authorization.Permissions;
import io.ottla.service.admin.AdministerNodes;
import io.ottla.service.admin.Clusters;
import io.ottla.service.admin.DescribeClusters;
import io.ottla.service.admin.DescribeTopics;
import io.ottla.service.admin.Readiness;
import io.ottla.service.admin.Topics;
import io.ottla.service.admin.TrimTopic;
import io.ottla.service.admin.backup.BackupCluster;
import io.ottla.service.admin.backup.RestoreBackup;
import io.ottla.service.admin.verification.CheckCluster;
import io.ottla.service.consumer.Consumers;
import io.ottla.service.consumer.DeleteGroup;
import io.ottla.service.consumer.DescribeConsumerGroups;
import io.ottla.service.consumer.DescribeConsumers;
import io.ottla.service.consumer.kafka.CoordinatedGroups;
import io.ottla.service.consumer.kafka.GroupMembership;
import io.ottla.service.consumer.kafka.GroupOffsets;
import io.ottla.service.consumer.kafka.TopicPatterns;
import io.ottla.service.consumer.offset.CommitOffsets;
import io.ottla.service.consumer.offset.DescribeOffsets;
import io.ottla.service.consumer.offset.SeekConsumer;
import io.ottla.service.consumer.poll.PollEvents;
import io.ottla.service.consumer.stream.StreamEvents;
import io.ottla.service.coordinator.GroupCoordinators;
import io.ottla.service.fetch.DescribeVolume;
import io.ottla.service.fetch.FetchBatches;
import io.ottla.service.fetch.FetchEvents;
import io.ottla.service.fetch.FindOffsets;
import io.ottla.service.fetch.reader.BatchReader;
import io.ottla.service.monitoring.ActivityRecorder;
import io.ottla.service.monitoring.DescribeHistory;
import io.ottla.service.monitoring.LagTimes;
import io.ottla.service.monitoring.ObserveDeployment;
import io.ottla.service.monitoring.SummarizeGroups;
import io.ottla.service.monitoring.SummarizeTopics;
import io.ottla.service.produce.AllocateProducerId;
import io.ottla.service.produce.AppendBatches;
import io.ottla.service.produce.DescribeProducers;
import io.ottla.service.produce.ProduceEvents;
import io.ottla.service.produce.RegisterProducer;
import io.ottla.service.queue.QueueReader;
import io.ottla.service.queue.Queues;
import io.ottla.service.queue.ShareMembers;
import io.ottla.service.queue.TakeEvents;
import io.ottla.service.search.SearchEvents;
import io.ottla.service.transaction.DescribeTransactions;
import io.ottla.service.transaction.KafkaTransactions;
import io.ottla.service.transaction.PublishAndCommit;
import io.ottla.service.transaction.TransactionCoordinators;
import io.ottla.service.transaction.TransactionCounts;
import io.ottla.service.webhook.TargetRules;
import io.ottla.service.webhook.WebhookClient;
import io.ottla.service.webhook.Webhooks;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;

/**
 * The use cases of one deployment, and the right that each needs. Thread-safe.
 *
 * <p>A method that takes the caller's rights returns a small object for one request, which finds
 * only what those rights cover. All state lives here, once for all callers.
 *
 * <p>A method without rights returns a use case about the whole deployment. The door checks the
 * right before it calls one.
 */
public final class Services implements AutoCloseable {
  private final Deployment deployment;
  private final InstantSource clock;
  private final GroupCoordinators coordinators;
  private final LagTimes lagTimes;
  private final ActivityRecorder activity;
  private final BatchReader batches = new BatchReader();
  private final QueueReader queueReader = new QueueReader(batches.traffic());
  private final TakeEvents takeEvents = new TakeEvents(queueReader);
  private final ShareMembers shareMembers = new ShareMembers();
  private final TopicPatterns patterns = new TopicPatterns();
  private final ProduceEvents produce;
  private final AllocateProducerId producerIds;
  private final PollEvents poll;
  private final StreamEvents stream;
  private final CommitOffsets commit;
  private final Webhooks webhooks;
  private final TransactionCoordinators transactions;
  private final Clusters clusters;
  private final Topics topics;
  private final TrimTopic trimTopic;
  private final CheckCluster checkCluster;
  private final BackupCluster backupCluster;
  private final RestoreBackup restoreBackup;
  private final AdministerNodes administerNodes;
  private final Readiness readiness;
  private final ObserveDeployment observeDeployment;

  private Services(
      Deployment deployment,
      InstantSource clock,
      GroupCoordinators coordinators,
      LagTimes lagTimes,
      WebhookClient targets) {
    this.deployment = deployment;
    this.clock = clock;
    this.coordinators = coordinators;
    this.lagTimes = lagTimes;
    produce = new ProduceEvents(deployment, clock);
    producerIds = new AllocateProducerId(deployment);
    poll = new PollEvents(deployment, coordinators, batches);
    stream = new StreamEvents(deployment, coordinators, batches);
    commit = new CommitOffsets(deployment, coordinators);
    webhooks = new Webhooks(deployment, takeEvents, targets);
    transactions = new TransactionCoordinators(deployment, producerIds);
    clusters = new Clusters(deployment);
    topics = new Topics(deployment);
    trimTopic = new TrimTopic(deployment);
    checkCluster = new CheckCluster(deployment);
    backupCluster = new BackupCluster(deployment);
    restoreBackup = new RestoreBackup(deployment, coordinators);
    administerNodes = new AdministerNodes(deployment);
    readiness = new Readiness(deployment);
    observeDeployment = new ObserveDeployment(deployment, lagTimes);
    activity =
        new ActivityRecorder(
            deployment,
            () -> deployment.nodes().map(local -> local.quorum().isLeading()).orElse(true),
            produce.counts().traffic(),
            batches.traffic(),
            new ActivityRecorder.Clocks(System::nanoTime, clock));
  }

  /** Creates the use cases, and starts the coordinators and recorders that {@link #close} ends. */
  public static Services of(Deployment deployment, InstantSource clock) {
    return of(deployment, clock, new WebhookClient(new TargetRules(false, List.of())));
  }

  /** Creates the use cases of a server whose webhooks reach their targets in this way. */
  public static Services of(Deployment deployment, InstantSource clock, WebhookClient targets) {
    var all =
        new Services(
            deployment,
            clock,
            GroupCoordinators.start(deployment),
            LagTimes.start(deployment),
            targets);
    all.activity.start();
    all.webhooks.start();
    all.transactions.start();
    return all;
  }

  /** Returns the clusters that this process serves, whoever calls. */
  public List<ServingCluster> servedClusters() {
    return deployment.clusters();
  }

  /** Returns the nodes over which the deployment is spread; empty if there is only this one. */
  public Optional<Nodes> nodes() {
    return deployment.nodes();
  }

  public Webhooks webhooks() {
    return webhooks;
  }

  public Clusters clusters() {
    return clusters;
  }

  public Topics topics() {
    return topics;
  }

  public TrimTopic trimTopic() {
    return trimTopic;
  }

  public CheckCluster checkCluster() {
    return checkCluster;
  }

  public BackupCluster backupCluster() {
    return backupCluster;
  }

  public RestoreBackup restoreBackup() {
    return restoreBackup;
  }

  public AdministerNodes administerNodes() {
    return administerNodes;
  }

  public Readiness readiness() {
    return readiness;
  }

  public ObserveDeployment observeDeployment() {
    return observeDeployment;
  }

  public DescribeClusters describeClusters(Permissions caller) {
    return new DescribeClusters(deployment, new AuthorizationContext(caller, DESCRIBE));
  }

  public DescribeTopics describeTopics(Permissions caller) {
    return new DescribeTopics(deployment, new AuthorizationContext(caller, DESCRIBE));
  }

  public SummarizeTopics summarizeTopics(Permissions caller) {
    return new SummarizeTopics(seen(caller, DESCRIBE), activity.lastHour());
  }

  public DescribeVolume describeVolume(Permissions caller) {
    return new DescribeVolume(seen(caller, DESCRIBE), clock);
  }

  public DescribeHistory describeHistory(Permissions caller) {
    return new DescribeHistory(seen(caller, DESCRIBE), activity.lastHour());
  }

  public DescribeProducers describeProducers(Permissions caller) {
    return new DescribeProducers(seen(caller, DESCRIBE));
  }

  public DescribeConsumers describeConsumers(Permissions caller) {
    return new DescribeConsumers(seen(caller, DESCRIBE), coordinators);
  }

  public SummarizeGroups summarizeGroups(Permissions caller) {
    return new SummarizeGroups(
        seen(caller, DESCRIBE), describeGroups(caller), lagTimes, activity.lastHour());
  }

  public DescribeConsumerGroups describeGroups(Permissions caller) {
    return new DescribeConsumerGroups(seen(caller, DESCRIBE), coordinators);
  }

  public DescribeOffsets describeOffsets(Permissions caller) {
    return new DescribeOffsets(seen(caller, DESCRIBE), coordinators);
  }

  public FindOffsets findOffsets(Permissions caller) {
    return new FindOffsets(seen(caller, DESCRIBE));
  }

  public ProduceEvents produceEvents(Permissions caller) {
    return produce.with(seen(caller, PRODUCE));
  }

  public AppendBatches appendBatches(Permissions caller) {
    return new AppendBatches(seen(caller, PRODUCE), produce.counts());
  }

  public AllocateProducerId allocateProducerId(Permissions caller) {
    return producerIds.with(seen(caller, PRODUCE));
  }

  public RegisterProducer registerProducer(Permissions caller) {
    return new RegisterProducer(seen(caller, PRODUCE));
  }

  public PublishAndCommit publishAndCommit(Permissions caller) {
    return new PublishAndCommit(
        seen(caller, PRODUCE), produceEvents(caller), commitOffsets(caller), transactions);
  }

  public KafkaTransactions kafkaTransactions(Permissions caller) {
    return new KafkaTransactions(caller, transactions);
  }

  public DescribeTransactions describeTransactions(Permissions caller) {
    return new DescribeTransactions(seen(caller, DESCRIBE));
  }

  public TransactionCounts transactionCounts() {
    return transactions.counts();
  }

  public FetchEvents fetchEvents(Permissions caller) {
    return new FetchEvents(seen(caller, CONSUME), batches);
  }

  public FetchBatches fetchBatches(Permissions caller) {
    return new FetchBatches(seen(caller, CONSUME), batches.traffic());
  }

  public PollEvents pollEvents(Permissions caller) {
    return poll.with(seen(caller, CONSUME));
  }

  public StreamEvents streamEvents(Permissions caller) {
    return stream.with(seen(caller, CONSUME));
  }

  public SearchEvents searchEvents(Permissions caller) {
    return new SearchEvents(seen(caller, CONSUME), batches.traffic());
  }

  public CommitOffsets commitOffsets(Permissions caller) {
    return commit.with(seen(caller, CONSUME));
  }

  public Consumers consumers(Permissions caller) {
    return new Consumers(seen(caller, CONSUME), coordinators);
  }

  public SeekConsumer seekConsumer(Permissions caller) {
    return new SeekConsumer(seen(caller, CONSUME), coordinators);
  }

  public GroupMembership groupMembership(Permissions caller) {
    return new GroupMembership(seen(caller, CONSUME), coordinators, patterns);
  }

  public GroupOffsets groupOffsets(Permissions caller) {
    return new GroupOffsets(seen(caller, CONSUME), seen(caller, DESCRIBE), coordinators);
  }

  public CoordinatedGroups coordinatedGroups(Permissions caller) {
    return new CoordinatedGroups(seen(caller, DESCRIBE), seen(caller, OPERATE), coordinators);
  }

  public DeleteGroup deleteGroup(Permissions caller) {
    return new DeleteGroup(seen(caller, OPERATE), coordinators);
  }

  /**
   * Returns the queues as the caller finds them for this action. The next three take what it finds.
   */
  public Queues queues(Permissions caller, Action action) {
    return new Queues(seen(caller, action));
  }

  public TakeEvents takeEvents() {
    return takeEvents;
  }

  public QueueReader queueReader() {
    return queueReader;
  }

  public ShareMembers shareMembers() {
    return shareMembers;
  }

  /** Returns the topics and clusters as this caller finds them for this action. */
  private TopicDirectory seen(Permissions caller, Action action) {
    AuthorizationContext permit = new AuthorizationContext(caller, action);
    return permit.isUnlimited() ? deployment : new AuthorizedDirectory(deployment, permit);
  }

  @Override
  public void close() {
    webhooks.close();
    transactions.close();
    activity.close();
    lagTimes.close();
    coordinators.close();
  }
}
