package io.ottla.kafka.server;

import java.util.Collection;
import java.util.function.Function;
import java.util.function.ToIntFunction;
import java.util.stream.IntStream;
import org.apache.kafka.common.message.AlterConfigsResponseData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.CreateAclsResponseData;
import org.apache.kafka.common.message.CreatePartitionsResponseData;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.DeleteAclsResponseData;
import org.apache.kafka.common.message.DeleteGroupsResponseData;
import org.apache.kafka.common.message.DeleteRecordsResponseData;
import org.apache.kafka.common.message.DeleteTopicsResponseData;
import org.apache.kafka.common.message.DescribeAclsResponseData;
import org.apache.kafka.common.message.DescribeClusterResponseData;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.apache.kafka.common.message.DescribeTopicPartitionsResponseData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.HeartbeatResponseData;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.LeaveGroupResponseData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.OffsetDeleteResponseData;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;
import org.apache.kafka.common.message.SyncGroupResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/** Finds the errors in answers, each kind of which has them in other places. Stateless. */
final class AnswerErrors {
  private AnswerErrors() {}

  /** Returns the first error in an answer; {@link Errors#NONE} if there is none. */
  static Errors first(ApiMessage answer) {
    int code = codes(answer).filter(each -> each != Errors.NONE.code()).findFirst().orElse(0);
    return Errors.forCode((short) code);
  }

  private static IntStream codes(ApiMessage answer) {
    return switch (answer) {
      case AlterConfigsResponseData d -> each(d.responses(), each -> each.errorCode());
      case ApiVersionsResponseData d -> IntStream.of(d.errorCode());
      case ConsumerGroupDescribeResponseData d -> each(d.groups(), each -> each.errorCode());
      case ConsumerGroupHeartbeatResponseData d -> IntStream.of(d.errorCode());
      case CreateAclsResponseData d -> each(d.results(), each -> each.errorCode());
      case CreatePartitionsResponseData d -> each(d.results(), each -> each.errorCode());
      case CreateTopicsResponseData d -> each(d.topics(), each -> each.errorCode());
      case DeleteAclsResponseData d -> each(d.filterResults(), each -> each.errorCode());
      case DeleteGroupsResponseData d -> each(d.results(), each -> each.errorCode());
      case DeleteRecordsResponseData d ->
          inner(d.topics(), topic -> topic.partitions(), each -> each.errorCode());
      case DeleteTopicsResponseData d -> each(d.responses(), each -> each.errorCode());
      case DescribeAclsResponseData d -> IntStream.of(d.errorCode());
      case DescribeClusterResponseData d -> IntStream.of(d.errorCode());
      case DescribeConfigsResponseData d -> each(d.results(), each -> each.errorCode());
      case DescribeGroupsResponseData d -> each(d.groups(), each -> each.errorCode());
      case DescribeLogDirsResponseData d -> each(d.results(), each -> each.errorCode());
      case DescribeTopicPartitionsResponseData d -> each(d.topics(), each -> each.errorCode());
      case FetchResponseData d ->
          IntStream.concat(
              IntStream.of(d.errorCode()),
              inner(d.responses(), topic -> topic.partitions(), each -> each.errorCode()));
      case FindCoordinatorResponseData d ->
          IntStream.concat(
              IntStream.of(d.errorCode()), each(d.coordinators(), each -> each.errorCode()));
      case HeartbeatResponseData d -> IntStream.of(d.errorCode());
      case IncrementalAlterConfigsResponseData d -> each(d.responses(), each -> each.errorCode());
      case InitProducerIdResponseData d -> IntStream.of(d.errorCode());
      case JoinGroupResponseData d -> IntStream.of(d.errorCode());
      case LeaveGroupResponseData d ->
          IntStream.concat(
              IntStream.of(d.errorCode()), each(d.members(), each -> each.errorCode()));
      case ListGroupsResponseData d -> IntStream.of(d.errorCode());
      case ListOffsetsResponseData d ->
          inner(d.topics(), topic -> topic.partitions(), each -> each.errorCode());
      case MetadataResponseData d -> each(d.topics(), each -> each.errorCode());
      case OffsetCommitResponseData d ->
          inner(d.topics(), topic -> topic.partitions(), each -> each.errorCode());
      case OffsetDeleteResponseData d ->
          IntStream.concat(
              IntStream.of(d.errorCode()),
              inner(d.topics(), topic -> topic.partitions(), each -> each.errorCode()));
      case OffsetFetchResponseData d ->
          IntStream.concat(IntStream.of(d.errorCode()), each(d.groups(), each -> each.errorCode()));
      case OffsetForLeaderEpochResponseData d ->
          inner(d.topics(), topic -> topic.partitions(), each -> each.errorCode());
      case ProduceResponseData d ->
          inner(d.responses(), topic -> topic.partitionResponses(), each -> each.errorCode());
      case SaslAuthenticateResponseData d -> IntStream.of(d.errorCode());
      case SaslHandshakeResponseData d -> IntStream.of(d.errorCode());
      case SyncGroupResponseData d -> IntStream.of(d.errorCode());
      default -> IntStream.empty();
    };
  }

  private static <T> IntStream each(Collection<T> all, ToIntFunction<T> code) {
    return all.stream().mapToInt(code);
  }

  private static <T, P> IntStream inner(
      Collection<T> all, Function<T, Collection<P>> parts, ToIntFunction<P> code) {
    return all.stream().flatMap(one -> parts.apply(one).stream()).mapToInt(code);
  }
}
