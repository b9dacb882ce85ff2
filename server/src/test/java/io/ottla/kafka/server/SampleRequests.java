package io.ottla.kafka.server;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ottla.kafka.wire.ClientRecords;
import io.ottla.testkit.HangTimeout;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.AddOffsetsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeProducersRequestData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DescribeTopicPartitionsRequestData;
import org.apache.kafka.common.message.DescribeTransactionsRequestData;
import org.apache.kafka.common.message.ElectLeadersRequestData;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareGroupDescribeRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;

/**
 * Builds a request for each Kafka API that requires a permission, addressed to the given objects.
 */
record SampleRequests(
    String topic, String group, String memberId, String transactionalId, long producerId) {
  private static final byte TOPIC_RESOURCE = 2;
  private static final byte GROUP_RESOURCE = 32;

  /** A sample request, with the topic and group that the principal's permissions must cover. */
  record ApiCase(
      ApiKeys key, int version, Optional<String> topic, Optional<String> group, ApiMessage body) {}

  ApiCase ofTopic(ApiKeys key, int version, ApiMessage body) {
    return new ApiCase(key, version, Optional.of(topic), Optional.empty(), body);
  }

  ApiCase ofGroup(ApiKeys key, int version, ApiMessage body) {
    return new ApiCase(key, version, Optional.empty(), Optional.of(group), body);
  }

  ApiCase ofCluster(ApiKeys key, int version) {
    return ofCluster(key, version, key.messageType.newRequest());
  }

  ApiCase ofCluster(ApiKeys key, int version, ApiMessage body) {
    return new ApiCase(key, version, Optional.empty(), Optional.empty(), body);
  }

  List<ApiCase> allCases() {
    List<ApiCase> cases = new ArrayList<>();
    cases.addAll(dataCases());
    cases.addAll(membershipCases());
    cases.addAll(groupCases());
    cases.addAll(shareGroupCases());
    cases.addAll(transactionCases());
    cases.addAll(adminCases());
    cases.add(ofCluster(ApiKeys.DESCRIBE_QUORUM, 2));
    cases.add(ofCluster(ApiKeys.LIST_CONFIG_RESOURCES, 1));
    cases.add(
        ofCluster(
            ApiKeys.ELECT_LEADERS, 2, new ElectLeadersRequestData().setTopicPartitions(null)));
    return cases;
  }

  private List<ApiCase> transactionCases() {
    var partitions =
        new AddPartitionsToTxnRequestData()
            .setV3AndBelowTransactionalId(transactionalId)
            .setV3AndBelowProducerId(producerId);
    partitions
        .v3AndBelowTopics()
        .add(
            new AddPartitionsToTxnRequestData.AddPartitionsToTxnTopic()
                .setName(topic)
                .setPartitions(List.of(0)));
    var offsets =
        new TxnOffsetCommitRequestData.TxnOffsetCommitRequestTopic()
            .setName(topic)
            .setPartitions(
                List.of(new TxnOffsetCommitRequestData.TxnOffsetCommitRequestPartition()));
    var producers = new DescribeProducersRequestData();
    producers
        .topics()
        .add(
            new DescribeProducersRequestData.TopicRequest()
                .setName(topic)
                .setPartitionIndexes(List.of(0)));
    return List.of(
        ofTopic(ApiKeys.ADD_PARTITIONS_TO_TXN, 3, partitions),
        ofCluster(
            ApiKeys.ADD_OFFSETS_TO_TXN,
            4,
            new AddOffsetsToTxnRequestData()
                .setTransactionalId(transactionalId)
                .setProducerId(producerId)
                .setGroupId(group)),
        ofCluster(
            ApiKeys.END_TXN,
            5,
            new EndTxnRequestData().setTransactionalId(transactionalId).setProducerId(producerId)),
        ofTopic(ApiKeys.DESCRIBE_PRODUCERS, 0, producers),
        ofCluster(ApiKeys.LIST_TRANSACTIONS, 2),
        ofGroup(
            ApiKeys.TXN_OFFSET_COMMIT,
            5,
            new TxnOffsetCommitRequestData()
                .setTransactionalId(transactionalId)
                .setProducerId(producerId)
                .setGroupId(group)
                .setTopics(List.of(offsets))),
        ofCluster(
            ApiKeys.DESCRIBE_TRANSACTIONS,
            0,
            new DescribeTransactionsRequestData().setTransactionalIds(List.of(transactionalId))));
  }

  private List<ApiCase> shareGroupCases() {
    var offsets =
        new DescribeShareGroupOffsetsRequestData.DescribeShareGroupOffsetsRequestGroup()
            .setGroupId(group);
    return List.of(
        new ApiCase(
            ApiKeys.SHARE_GROUP_HEARTBEAT,
            1,
            Optional.of(topic),
            Optional.of(group),
            joinShareGroup()),
        ofGroup(
            ApiKeys.SHARE_GROUP_DESCRIBE,
            1,
            new ShareGroupDescribeRequestData().setGroupIds(List.of(group))),
        ofGroup(ApiKeys.SHARE_FETCH, 2, new ShareFetchRequestData().setGroupId(group)),
        ofGroup(ApiKeys.SHARE_ACKNOWLEDGE, 2, new ShareAcknowledgeRequestData().setGroupId(group)),
        ofGroup(
            ApiKeys.DESCRIBE_SHARE_GROUP_OFFSETS,
            1,
            new DescribeShareGroupOffsetsRequestData().setGroups(List.of(offsets))),
        ofGroup(
            ApiKeys.ALTER_SHARE_GROUP_OFFSETS,
            0,
            new AlterShareGroupOffsetsRequestData().setGroupId(group)),
        ofGroup(ApiKeys.DELETE_SHARE_GROUP_OFFSETS, 0, deleteShareOffsets()));
  }

  private List<ApiCase> dataCases() {
    var metadataTopic = new MetadataRequestData.MetadataRequestTopic().setName(topic);
    var offsetsTopic = new ListOffsetsRequestData.ListOffsetsTopic().setName(topic);
    offsetsTopic
        .partitions()
        .add(new ListOffsetsRequestData.ListOffsetsPartition().setTimestamp(-1));
    var epochTopic = new OffsetForLeaderEpochRequestData.OffsetForLeaderTopic().setTopic(topic);
    epochTopic.partitions().add(new OffsetForLeaderEpochRequestData.OffsetForLeaderPartition());
    var epochs = new OffsetForLeaderEpochRequestData();
    epochs.topics().add(epochTopic);
    var fetchTopic = new FetchRequestData.FetchTopic().setTopic(topic);
    fetchTopic.partitions().add(new FetchRequestData.FetchPartition().setPartitionMaxBytes(1));
    var configs = new DescribeConfigsRequestData.DescribeConfigsResource();
    configs.setResourceType(TOPIC_RESOURCE).setResourceName(topic).setConfigurationKeys(null);
    return List.of(
        ofTopic(ApiKeys.METADATA, 9, new MetadataRequestData().setTopics(List.of(metadataTopic))),
        ofTopic(
            ApiKeys.DESCRIBE_TOPIC_PARTITIONS,
            0,
            new DescribeTopicPartitionsRequestData()
                .setTopics(
                    List.of(new DescribeTopicPartitionsRequestData.TopicRequest().setName(topic)))),
        ofTopic(
            ApiKeys.LIST_OFFSETS, 7, new ListOffsetsRequestData().setTopics(List.of(offsetsTopic))),
        ofTopic(ApiKeys.OFFSET_FOR_LEADER_EPOCH, 4, epochs),
        ofTopic(ApiKeys.FETCH, 12, new FetchRequestData().setTopics(List.of(fetchTopic))),
        ofTopic(ApiKeys.PRODUCE, 9, produce(false, 1)),
        ofCluster(ApiKeys.INIT_PRODUCER_ID, 4, initTransactions()),
        ofCluster(ApiKeys.DESCRIBE_CLUSTER, 0),
        ofCluster(ApiKeys.DESCRIBE_LOG_DIRS, 4),
        ofTopic(
            ApiKeys.DESCRIBE_CONFIGS,
            4,
            new DescribeConfigsRequestData().setResources(List.of(configs))));
  }

  private List<ApiCase> membershipCases() {
    var protocols = new JoinGroupRequestData.JoinGroupRequestProtocolCollection();
    protocols.add(new JoinGroupRequestData.JoinGroupRequestProtocol().setName("range"));
    var commit = new OffsetCommitRequestData.OffsetCommitRequestTopic().setName(topic);
    commit.partitions().add(new OffsetCommitRequestData.OffsetCommitRequestPartition());
    return List.of(
        ofGroup(
            ApiKeys.FIND_COORDINATOR,
            4,
            new FindCoordinatorRequestData().setCoordinatorKeys(List.of(group))),
        ofGroup(
            ApiKeys.JOIN_GROUP,
            9,
            new JoinGroupRequestData()
                .setGroupId(group)
                .setMemberId(memberId)
                .setProtocolType("consumer")
                .setSessionTimeoutMs(10_000)
                .setRebalanceTimeoutMs(10_000)
                .setProtocols(protocols)),
        ofGroup(
            ApiKeys.SYNC_GROUP,
            5,
            new SyncGroupRequestData().setGroupId(group).setMemberId(memberId)),
        ofGroup(
            ApiKeys.HEARTBEAT,
            4,
            new HeartbeatRequestData().setGroupId(group).setMemberId(memberId)),
        ofGroup(
            ApiKeys.LEAVE_GROUP,
            5,
            new LeaveGroupRequestData()
                .setGroupId(group)
                .setMembers(
                    List.of(new LeaveGroupRequestData.MemberIdentity().setMemberId(memberId)))),
        new ApiCase(
            ApiKeys.OFFSET_COMMIT,
            8,
            Optional.of(topic),
            Optional.of(group),
            new OffsetCommitRequestData().setGroupId(group).setTopics(List.of(commit))),
        ofGroup(
            ApiKeys.OFFSET_FETCH,
            8,
            new OffsetFetchRequestData()
                .setGroups(
                    List.of(
                        new OffsetFetchRequestData.OffsetFetchRequestGroup()
                            .setGroupId(group)
                            .setTopics(null)))),
        ofGroup(
            ApiKeys.CONSUMER_GROUP_HEARTBEAT,
            1,
            new ConsumerGroupHeartbeatRequestData()
                .setGroupId(group)
                .setMemberId(memberId)
                .setMemberEpoch(-1)));
  }

  private List<ApiCase> groupCases() {
    return List.of(
        ofGroup(
            ApiKeys.DESCRIBE_GROUPS, 5, new DescribeGroupsRequestData().setGroups(List.of(group))),
        ofGroup(
            ApiKeys.CONSUMER_GROUP_DESCRIBE,
            1,
            new ConsumerGroupDescribeRequestData().setGroupIds(List.of(group))),
        ofCluster(ApiKeys.LIST_GROUPS, 4),
        ofGroup(
            ApiKeys.DELETE_GROUPS, 2, new DeleteGroupsRequestData().setGroupsNames(List.of(group))),
        ofGroup(ApiKeys.OFFSET_DELETE, 0, new OffsetDeleteRequestData().setGroupId(group)));
  }

  private List<ApiCase> adminCases() {
    var topics = new CreateTopicsRequestData.CreatableTopicCollection();
    topics.add(new CreateTopicsRequestData.CreatableTopic().setName(topic).setNumPartitions(1));
    var partitions = new CreatePartitionsRequestData.CreatePartitionsTopicCollection();
    partitions.add(
        new CreatePartitionsRequestData.CreatePartitionsTopic()
            .setName(topic)
            .setCount(1)
            .setAssignments(null));
    var configs = new AlterConfigsRequestData.AlterConfigsResourceCollection();
    configs.add(
        new AlterConfigsRequestData.AlterConfigsResource()
            .setResourceType(TOPIC_RESOURCE)
            .setResourceName(topic));
    var incremental = new IncrementalAlterConfigsRequestData.AlterConfigsResourceCollection();
    incremental.add(
        new IncrementalAlterConfigsRequestData.AlterConfigsResource()
            .setResourceType(TOPIC_RESOURCE)
            .setResourceName(topic));
    var recordsTopic = new DeleteRecordsRequestData.DeleteRecordsTopic().setName(topic);
    recordsTopic.partitions().add(new DeleteRecordsRequestData.DeleteRecordsPartition());
    return List.of(
        ofTopic(ApiKeys.CREATE_TOPICS, 5, new CreateTopicsRequestData().setTopics(topics)),
        ofTopic(
            ApiKeys.CREATE_PARTITIONS, 3, new CreatePartitionsRequestData().setTopics(partitions)),
        ofTopic(ApiKeys.ALTER_PARTITION_REASSIGNMENTS, 1, reassignment(topic)),
        ofTopic(ApiKeys.ALTER_CONFIGS, 2, new AlterConfigsRequestData().setResources(configs)),
        ofTopic(
            ApiKeys.INCREMENTAL_ALTER_CONFIGS,
            1,
            new IncrementalAlterConfigsRequestData().setResources(incremental)),
        ofTopic(
            ApiKeys.DELETE_RECORDS,
            2,
            new DeleteRecordsRequestData()
                .setTopics(List.of(recordsTopic))
                .setTimeoutMs(HangTimeout.MILLIS)),
        ofTopic(
            ApiKeys.DELETE_TOPICS,
            5,
            new DeleteTopicsRequestData()
                .setTopicNames(List.of(topic))
                .setTimeoutMs(HangTimeout.MILLIS)));
  }

  /** Returns a Produce request with one record for partition 0, in epoch 0 of the producer. */
  ProduceRequestData produce(boolean isTransactional, int sequence) {
    var record = new SimpleRecord(System.currentTimeMillis(), "1".getBytes(UTF_8));
    MemoryRecords batch =
        isTransactional
            ? MemoryRecords.withTransactionalRecords(
                Compression.NONE, producerId, (short) 0, sequence, record)
            : MemoryRecords.withIdempotentRecords(
                Compression.NONE, producerId, (short) 0, sequence, record);
    var partition = new ProduceRequestData.PartitionProduceData();
    ClientRecords.put(batch.buffer(), partition);
    var request = new ProduceRequestData().setAcks((short) -1).setTimeoutMs(HangTimeout.MILLIS);
    request
        .topicData()
        .add(
            new ProduceRequestData.TopicProduceData()
                .setName(topic)
                .setPartitionData(List.of(partition)));
    return request.setTransactionalId(isTransactional ? transactionalId : null);
  }

  ShareGroupHeartbeatRequestData joinShareGroup() {
    return new ShareGroupHeartbeatRequestData()
        .setGroupId(group)
        .setMemberId(memberId)
        .setSubscribedTopicNames(List.of(topic));
  }

  IncrementalAlterConfigsRequestData alterShareGroup() {
    var resource =
        new IncrementalAlterConfigsRequestData.AlterConfigsResource()
            .setResourceType(GROUP_RESOURCE)
            .setResourceName(group);
    resource
        .configs()
        .add(
            new IncrementalAlterConfigsRequestData.AlterableConfig()
                .setName("share.delivery.count.limit")
                .setValue("2"));
    var request = new IncrementalAlterConfigsRequestData();
    request.resources().add(resource);
    return request;
  }

  DeleteShareGroupOffsetsRequestData deleteShareOffsets() {
    var requested =
        new DeleteShareGroupOffsetsRequestData.DeleteShareGroupOffsetsRequestTopic()
            .setTopicName(topic);
    return new DeleteShareGroupOffsetsRequestData().setGroupId(group).setTopics(List.of(requested));
  }

  InitProducerIdRequestData initTransactions() {
    return new InitProducerIdRequestData()
        .setTransactionalId(transactionalId)
        .setTransactionTimeoutMs(3_600_000);
  }

  private static AlterPartitionReassignmentsRequestData reassignment(String topic) {
    var partition =
        new AlterPartitionReassignmentsRequestData.ReassignablePartition().setReplicas(List.of(1));
    var request = new AlterPartitionReassignmentsRequestData();
    request
        .topics()
        .add(
            new AlterPartitionReassignmentsRequestData.ReassignableTopic()
                .setName(topic)
                .setPartitions(List.of(partition)));
    return request;
  }
}
