package io.ottla.broker;

import static io.ottla.access.right.Action.CONSUME;
import static io.ottla.access.right.Action.DESCRIBE;
import static io.ottla.access.right.Action.OPERATE;
import static io.ottla.access.right.Action.PRODUCE;

import io.ottla.access.right.Action;
import io.ottla.access.right.Rights;
import io.ottla.broker.administer.AdministerNodes;
import io.ottla.broker.administer.Clusters;
import io.ottla.broker.administer.DescribeClusters;
import io.ottla.broker.administer.DescribeTopics;
import io.ottla.broker.administer.Readiness;
import io.ottla.broker.administer.Topics;
import io.ottla.broker.administer.TrimTopic;
import io.ottla.broker.backup.BackupCluster;
import io.ottla.broker.backup.RestoreBackup;
import io.ottla.broker.check.CheckCluster;
import io.ottla.broker.consumer.Consumers;
import io.ottla.broker.consumer.DeleteGroup;
import io.ottla.broker.consumer.DescribeConsumerGroups;
import io.ottla.broker.consumer.DescribeConsumers;
import io.ottla.broker.coordinate.GroupCoordinators;
import io.ottla.broker.fetch.DescribeVolume;
import io.ottla.broker.fetch.FetchBatches;
import io.ottla.broker.fetch.FetchEvents;
import io.ottla.broker.fetch.FindOffsets;
import io.ottla.broker.host.Deployment;
import io.ottla.broker.membership.CoordinatedGroups;
import io.ottla.broker.membership.GroupMembership;
import io.ottla.broker.membership.GroupOffsets;
import io.ottla.broker.membership.TopicPatterns;
import io.ottla.broker.node.Nodes;
import io.ottla.broker.observe.ActivityRecorder;
import io.ottla.broker.observe.DescribeHistory;
import io.ottla.broker.observe.LagTimes;
import io.ottla.broker.observe.ObserveDeployment;
import io.ottla.broker.observe.SummarizeGroups;
import io.ottla.broker.observe.SummarizeTopics;
import io.ottla.broker.offset.CommitOffsets;
import io.ottla.broker.offset.DescribeOffsets;
import io.ottla.broker.offset.SeekConsumer;
import io.ottla.broker.poll.PollEvents;
import io.ottla.broker.produce.AllocateProducerId;
import io.ottla.broker.produce.AppendBatches;
import io.ottla.broker.produce.DescribeProducers;
import io.ottla.broker.produce.ProduceEvents;
import io.ottla.broker.produce.RegisterProducer;
import io.ottla.broker.queue.QueueReader;
import io.ottla.broker.queue.Queues;
import io.ottla.broker.queue.ShareMembers;
import io.ottla.broker.queue.TakeEvents;
import io.ottla.broker.read.BatchReader;
import io.ottla.broker.search.SearchEvents;
import io.ottla.broker.serve.Permit;
import io.ottla.broker.serve.PermittedDirectory;
import io.ottla.broker.serve.ServingCluster;
import io.ottla.broker.serve.TopicDirectory;
import io.ottla.broker.stream.StreamEvents;
import io.ottla.broker.transact.DescribeTransactions;
import io.ottla.broker.transact.KafkaTransactions;
import io.ottla.broker.transact.PublishAndCommit;
import io.ottla.broker.transact.TransactionCounts;
import io.ottla.broker.transact.TransactionHomes;
import io.ottla.broker.webhook.TargetConnection;
import io.ottla.broker.webhook.TargetRules;
import io.ottla.broker.webhook.Webhooks;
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
public final class UseCases implements AutoCloseable {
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
  private final TransactionHomes transactions;
  private final Clusters clusters;
  private final Topics topics;
  private final TrimTopic trimTopic;
  private final CheckCluster checkCluster;
  private final BackupCluster backupCluster;
  private final RestoreBackup restoreBackup;
  private final AdministerNodes administerNodes;
  private final Readiness readiness;
  private final ObserveDeployment observeDeployment;

  private UseCases(
      Deployment deployment,
      InstantSource clock,
      GroupCoordinators coordinators,
      LagTimes lagTimes,
      TargetConnection targets) {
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
    transactions = new TransactionHomes(deployment, producerIds);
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
            () -> deployment.nodes().map(Nodes::isLeading).orElse(true),
            produce.counts().traffic(),
            batches.traffic(),
            new ActivityRecorder.Clocks(System::nanoTime, clock));
  }

  /** Creates the use cases, and starts the coordinators and recorders that {@link #close} ends. */
  public static UseCases of(Deployment deployment, InstantSource clock) {
    return of(deployment, clock, new TargetConnection(new TargetRules(false, List.of())));
  }

  /** Creates the use cases of a server whose webhooks reach their targets in this way. */
  public static UseCases of(Deployment deployment, InstantSource clock, TargetConnection targets) {
    var all =
        new UseCases(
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

  public DescribeClusters describeClusters(Rights caller) {
    return new DescribeClusters(deployment, new Permit(caller, DESCRIBE));
  }

  public DescribeTopics describeTopics(Rights caller) {
    return new DescribeTopics(deployment, new Permit(caller, DESCRIBE));
  }

  public SummarizeTopics summarizeTopics(Rights caller) {
    return new SummarizeTopics(seen(caller, DESCRIBE), activity.lastHour());
  }

  public DescribeVolume describeVolume(Rights caller) {
    return new DescribeVolume(seen(caller, DESCRIBE), clock);
  }

  public DescribeHistory describeHistory(Rights caller) {
    return new DescribeHistory(seen(caller, DESCRIBE), activity.lastHour());
  }

  public DescribeProducers describeProducers(Rights caller) {
    return new DescribeProducers(seen(caller, DESCRIBE));
  }

  public DescribeConsumers describeConsumers(Rights caller) {
    return new DescribeConsumers(seen(caller, DESCRIBE), coordinators);
  }

  public SummarizeGroups summarizeGroups(Rights caller) {
    return new SummarizeGroups(
        seen(caller, DESCRIBE), describeGroups(caller), lagTimes, activity.lastHour());
  }

  public DescribeConsumerGroups describeGroups(Rights caller) {
    return new DescribeConsumerGroups(seen(caller, DESCRIBE), coordinators);
  }

  public DescribeOffsets describeOffsets(Rights caller) {
    return new DescribeOffsets(seen(caller, DESCRIBE), coordinators);
  }

  public FindOffsets findOffsets(Rights caller) {
    return new FindOffsets(seen(caller, DESCRIBE));
  }

  public ProduceEvents produceEvents(Rights caller) {
    return produce.with(seen(caller, PRODUCE));
  }

  public AppendBatches appendBatches(Rights caller) {
    return new AppendBatches(seen(caller, PRODUCE), produce.counts());
  }

  public AllocateProducerId allocateProducerId(Rights caller) {
    return producerIds.with(seen(caller, PRODUCE));
  }

  public RegisterProducer registerProducer(Rights caller) {
    return new RegisterProducer(seen(caller, PRODUCE));
  }

  public PublishAndCommit publishAndCommit(Rights caller) {
    return new PublishAndCommit(
        seen(caller, PRODUCE), produceEvents(caller), commitOffsets(caller), transactions);
  }

  public KafkaTransactions kafkaTransactions(Rights caller) {
    return new KafkaTransactions(caller, transactions);
  }

  public DescribeTransactions describeTransactions(Rights caller) {
    return new DescribeTransactions(seen(caller, DESCRIBE));
  }

  public TransactionCounts transactionCounts() {
    return transactions.counts();
  }

  public FetchEvents fetchEvents(Rights caller) {
    return new FetchEvents(seen(caller, CONSUME), batches);
  }

  public FetchBatches fetchBatches(Rights caller) {
    return new FetchBatches(seen(caller, CONSUME), batches.traffic());
  }

  public PollEvents pollEvents(Rights caller) {
    return poll.with(seen(caller, CONSUME));
  }

  public StreamEvents streamEvents(Rights caller) {
    return stream.with(seen(caller, CONSUME));
  }

  public SearchEvents searchEvents(Rights caller) {
    return new SearchEvents(seen(caller, CONSUME), batches.traffic());
  }

  public CommitOffsets commitOffsets(Rights caller) {
    return commit.with(seen(caller, CONSUME));
  }

  public Consumers consumers(Rights caller) {
    return new Consumers(seen(caller, CONSUME), coordinators);
  }

  public SeekConsumer seekConsumer(Rights caller) {
    return new SeekConsumer(seen(caller, CONSUME), coordinators);
  }

  public GroupMembership groupMembership(Rights caller) {
    return new GroupMembership(seen(caller, CONSUME), coordinators, patterns);
  }

  public GroupOffsets groupOffsets(Rights caller) {
    return new GroupOffsets(seen(caller, CONSUME), seen(caller, DESCRIBE), coordinators);
  }

  public CoordinatedGroups coordinatedGroups(Rights caller) {
    return new CoordinatedGroups(seen(caller, DESCRIBE), seen(caller, OPERATE), coordinators);
  }

  public DeleteGroup deleteGroup(Rights caller) {
    return new DeleteGroup(seen(caller, OPERATE), coordinators);
  }

  /**
   * Returns the queues as the caller finds them for this action. The next three take what it finds.
   */
  public Queues queues(Rights caller, Action action) {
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
  private TopicDirectory seen(Rights caller, Action action) {
    Permit permit = new Permit(caller, action);
    return permit.isUnlimited() ? deployment : new PermittedDirectory(deployment, permit);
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
