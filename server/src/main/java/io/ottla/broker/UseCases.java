package io.ottla.broker;

import io.ottla.access.right.Action;
import io.ottla.access.right.Rights;
import io.ottla.broker.administer.AlterCluster;
import io.ottla.broker.administer.AlterTopic;
import io.ottla.broker.administer.ControlBroker;
import io.ottla.broker.administer.CreateCluster;
import io.ottla.broker.administer.CreateTopic;
import io.ottla.broker.administer.DeleteCluster;
import io.ottla.broker.administer.DeleteTopic;
import io.ottla.broker.administer.DescribeClusters;
import io.ottla.broker.administer.DescribeNodes;
import io.ottla.broker.administer.DescribeTopics;
import io.ottla.broker.administer.Readiness;
import io.ottla.broker.administer.ReplaceNode;
import io.ottla.broker.administer.TrimTopic;
import io.ottla.broker.backup.BackupCluster;
import io.ottla.broker.backup.RestoreBackup;
import io.ottla.broker.check.CheckCluster;
import io.ottla.broker.consumer.CreateConsumer;
import io.ottla.broker.consumer.DeleteConsumer;
import io.ottla.broker.consumer.DeleteGroup;
import io.ottla.broker.consumer.DescribeConsumer;
import io.ottla.broker.consumer.DescribeConsumers;
import io.ottla.broker.consumer.DescribeGroups;
import io.ottla.broker.consumer.HeartbeatConsumer;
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
import io.ottla.broker.read.BatchReader;
import io.ottla.broker.search.SearchEvents;
import io.ottla.broker.serve.Permit;
import io.ottla.broker.serve.PermittedDirectory;
import io.ottla.broker.serve.ServingCluster;
import io.ottla.broker.serve.TopicDirectory;
import io.ottla.broker.stream.StreamEvents;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;

/**
 * The use cases of one deployment, with the coordinators of its consumer groups and the recorder of
 * its activity. Immutable. Closing it closes these.
 */
public record UseCases(
    Foundation foundation,
    CreateCluster createCluster,
    DescribeClusters describeClusters,
    CheckCluster checkCluster,
    BackupCluster backupCluster,
    RestoreBackup restoreBackup,
    AlterCluster alterCluster,
    DeleteCluster deleteCluster,
    ControlBroker controlBroker,
    CreateTopic createTopic,
    DescribeTopics describeTopics,
    SummarizeTopics summarizeTopics,
    DescribeVolume describeVolume,
    DescribeHistory describeHistory,
    AlterTopic alterTopic,
    TrimTopic trimTopic,
    DeleteTopic deleteTopic,
    ProduceEvents produceEvents,
    AppendBatches appendBatches,
    AllocateProducerId allocateProducerId,
    RegisterProducer registerProducer,
    DescribeProducers describeProducers,
    FetchEvents fetchEvents,
    FetchBatches fetchBatches,
    FindOffsets findOffsets,
    PollEvents pollEvents,
    StreamEvents streamEvents,
    SearchEvents searchEvents,
    CommitOffsets commitOffsets,
    DescribeOffsets describeOffsets,
    CreateConsumer createConsumer,
    DescribeConsumer describeConsumer,
    DescribeConsumers describeConsumers,
    DeleteConsumer deleteConsumer,
    HeartbeatConsumer heartbeatConsumer,
    SeekConsumer seekConsumer,
    DescribeGroups describeGroups,
    DeleteGroup deleteGroup,
    GroupMembership groupMembership,
    GroupOffsets groupOffsets,
    CoordinatedGroups coordinatedGroups,
    DescribeNodes describeNodes,
    ReplaceNode replaceNode,
    Readiness readiness,
    ObserveDeployment observeDeployment)
    implements AutoCloseable {

  /** Creates all use cases over one deployment, and starts its coordinators and its recorder. */
  public static UseCases of(Deployment deployment, InstantSource clock) {
    GroupCoordinators coordinators = GroupCoordinators.start(deployment);
    BatchReader batches = new BatchReader();
    ProduceEvents produce = new ProduceEvents(deployment, clock);
    ActivityRecorder activity =
        new ActivityRecorder(
            deployment,
            () -> deployment.nodes().map(Nodes::isLeading).orElse(true),
            produce.counts().traffic(),
            batches.traffic(),
            new ActivityRecorder.Clocks(System::nanoTime, clock));
    activity.start();
    return new Foundation(
            deployment,
            clock,
            coordinators,
            batches,
            activity,
            LagTimes.start(deployment),
            new BackupCluster(deployment),
            new RestoreBackup(deployment, coordinators),
            produce,
            new AllocateProducerId(deployment),
            new PollEvents(deployment, coordinators, batches),
            new StreamEvents(deployment, coordinators, batches),
            new CommitOffsets(deployment, coordinators),
            new TopicPatterns())
        .useCases(Rights.ALL);
  }

  /** Returns the clusters that this process serves, whoever calls. */
  public List<ServingCluster> servedClusters() {
    return foundation.deployment().clusters();
  }

  /** Returns the nodes over which the deployment is spread; empty if there is only this one. */
  public Optional<Nodes> nodes() {
    return foundation.deployment().nodes();
  }

  /**
   * Returns the same use cases for a caller with these rights. They stand on the same deployment
   * and coordinators; only the original instance is closed.
   */
  public UseCases seenWith(Rights rights) {
    return foundation.useCases(rights);
  }

  /** Everything that the use cases of all callers share, and all use cases that have a state. */
  record Foundation(
      Deployment deployment,
      InstantSource clock,
      GroupCoordinators coordinators,
      BatchReader batches,
      ActivityRecorder activity,
      LagTimes lagTimes,
      BackupCluster backup,
      RestoreBackup restore,
      ProduceEvents produce,
      AllocateProducerId producerIds,
      PollEvents poll,
      StreamEvents stream,
      CommitOffsets commit,
      TopicPatterns patterns) {

    /** Returns the topics and clusters as a caller with these rights finds them for this action. */
    private TopicDirectory directory(Rights rights, Action action) {
      Permit permit = new Permit(rights, action);
      return permit.isUnlimited() ? deployment : new PermittedDirectory(deployment, permit);
    }

    /** Returns the use cases; each is given the action for which it needs a right. */
    UseCases useCases(Rights rights) {
      TopicDirectory produced = directory(rights, Action.PRODUCE);
      TopicDirectory consumed = directory(rights, Action.CONSUME);
      TopicDirectory described = directory(rights, Action.DESCRIBE);
      Permit seen = new Permit(rights, Action.DESCRIBE);
      return new UseCases(
          this,
          new CreateCluster(deployment),
          new DescribeClusters(deployment, seen),
          new CheckCluster(deployment),
          backup,
          restore,
          new AlterCluster(deployment),
          new DeleteCluster(deployment),
          new ControlBroker(deployment),
          new CreateTopic(deployment),
          new DescribeTopics(deployment, seen),
          new SummarizeTopics(described, activity.lastHour()),
          new DescribeVolume(described, clock),
          new DescribeHistory(described, coordinators, activity.lastHour()),
          new AlterTopic(deployment),
          new TrimTopic(deployment),
          new DeleteTopic(deployment),
          produce.with(produced),
          new AppendBatches(produced, produce.counts()),
          producerIds.with(produced),
          new RegisterProducer(produced),
          new DescribeProducers(described),
          new FetchEvents(consumed, batches),
          new FetchBatches(consumed, batches.traffic()),
          new FindOffsets(described),
          poll.with(consumed),
          stream.with(consumed),
          new SearchEvents(consumed, batches.traffic()),
          commit.with(consumed),
          new DescribeOffsets(described, coordinators),
          new CreateConsumer(consumed, coordinators),
          new DescribeConsumer(described, coordinators),
          new DescribeConsumers(described, coordinators),
          new DeleteConsumer(consumed, coordinators),
          new HeartbeatConsumer(consumed, coordinators),
          new SeekConsumer(consumed, coordinators),
          new DescribeGroups(described, coordinators),
          new DeleteGroup(deployment, coordinators),
          new GroupMembership(consumed, coordinators, patterns),
          new GroupOffsets(consumed, described, coordinators),
          new CoordinatedGroups(described, directory(rights, Action.OPERATE), coordinators),
          new DescribeNodes(deployment),
          new ReplaceNode(deployment),
          new Readiness(deployment),
          new ObserveDeployment(deployment, lagTimes));
    }
  }

  @Override
  public void close() {
    foundation.activity().close();
    foundation.lagTimes().close();
    foundation.coordinators().close();
  }
}
