package io.ottla.kafka.handler.group;

import io.ottla.kafka.request.Api;
import io.ottla.kafka.request.ErrorCodes;
import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.ApiKeys;

/** The consumer group APIs. */
public final class GroupApis {
  private GroupApis() {}

  /** Returns the API definitions. */
  public static List<Api<?>> all() {
    var fullGroups = new FullGroupLog();
    Stream<Api<?>> ofNamedGroups =
        Stream.<Api<?>>of(
                Api.of(ApiKeys.JOIN_GROUP, 0, 9, new JoinGroup(fullGroups)),
                Api.of(ApiKeys.SYNC_GROUP, 0, 5, new SyncGroup(fullGroups)),
                Api.of(ApiKeys.HEARTBEAT, 0, 4, new Heartbeat()),
                Api.of(ApiKeys.LEAVE_GROUP, 0, 5, new LeaveGroup()),
                Api.of(ApiKeys.OFFSET_COMMIT, 2, 10, new OffsetCommit()),
                Api.of(ApiKeys.TXN_OFFSET_COMMIT, 0, 5, new TxnOffsetCommit()),
                Api.ofRead(ApiKeys.OFFSET_FETCH, 1, 10, new OffsetFetch()),
                Api.ofListing(ApiKeys.DESCRIBE_GROUPS, 0, 6, new DescribeGroups()),
                Api.of(ApiKeys.DELETE_GROUPS, 0, 3, new DeleteGroups()),
                Api.of(ApiKeys.OFFSET_DELETE, 0, 0, new OffsetDelete()),
                Api.of(
                    ApiKeys.CONSUMER_GROUP_HEARTBEAT, 0, 1, new ConsumerGroupHeartbeat(fullGroups)),
                Api.ofListing(ApiKeys.CONSUMER_GROUP_DESCRIBE, 0, 1, new ConsumerGroupDescribe()))
            .<Api<?>>map(api -> api.withErrors(GroupErrors::of));
    Api<?> listing =
        Api.ofListing(ApiKeys.LIST_GROUPS, 0, 5, new ListGroups())
            .withErrors(ErrorCodes::ofListing);
    return Stream.concat(ofNamedGroups, Stream.of(listing)).toList();
  }
}
