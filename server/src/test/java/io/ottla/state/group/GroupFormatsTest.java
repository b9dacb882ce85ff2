package io.ottla.state.group;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ottla.state.group.classic.ClassicCoordinator;
import io.ottla.state.group.classic.ClassicRequest.RequestingMember;
import io.ottla.state.group.classic.KafkaGroupReply.JoinResult;
import io.ottla.state.group.classic.KafkaGroupReply.Ready;
import io.ottla.state.group.classic.KafkaGroupReply.Waiting;
import io.ottla.state.group.model.Group;
import io.ottla.state.group.model.GroupRecord;
import io.ottla.state.group.model.GroupRecordJson;
import io.ottla.state.group.model.GroupTable;
import io.ottla.state.group.model.Member.Subscription;
import io.ottla.state.group.model.MemberClient;
import io.ottla.state.group.model.StartFrom;
import io.ottla.testkit.Golden;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/**
 * Compares the records that each of the three group protocols writes to {@code __consumer_offsets}
 * with a golden file.
 */
class GroupFormatsTest {
  private static final Optional<String> INSTANCE_ID = Optional.of("instance");

  private final Golden golden = Golden.named("consumer-groups");

  @Test
  void recordsAndCheckpointMatchGoldenFile() throws IOException {
    addRecords("a group over HTTP", httpGroup());
    addRecords("a group of Kafka's classic protocol", classicGroup());
    addRecords("a group of Kafka's consumer protocol", consumerProtocolGroup());
    golden.add("the first group in a checkpoint", httpGroup().capture().toBytes());
    addRecords("a member over HTTP with its name and address", httpGroupWithNamedMember());
    addRecords("a member over HTTP with a filter", httpGroupWithFilter());

    golden.verify();
  }

  private static GroupTable httpGroup() {
    HttpGroupTestContext context = new HttpGroupTestContext().withTopic("t", 2);
    context.poll(HttpGroupTestContext.pollRequest(KafkaGroupTestContext.GROUP, "7", "t"), 3);
    context.apply();
    return context.table;
  }

  private static GroupTable httpGroupWithNamedMember() {
    HttpGroupTestContext context = new HttpGroupTestContext().withTopic("t", 1);
    var client = new MemberClient(Optional.of("pack-1"), Optional.of("10.0.0.7"));
    var join =
        new GroupRequest.Join(
            KafkaGroupTestContext.GROUP, "7", HttpGroupTestContext.subscription("t"), client);
    context.applyNow(context.coordinator.join(join, context, context.nowMs));
    context.apply();
    return context.table;
  }

  private static GroupTable httpGroupWithFilter() {
    HttpGroupTestContext context = new HttpGroupTestContext().withTopic("t", 1);
    var subscription =
        new Subscription(List.of("t"), StartFrom.EARLIEST, 45_000, true, Optional.of("value > 1"));
    var join =
        new GroupRequest.Join(KafkaGroupTestContext.GROUP, "7", subscription, MemberClient.UNKNOWN);
    context.applyNow(context.coordinator.join(join, context, context.nowMs));
    context.apply();
    return context.table;
  }

  private static GroupTable classicGroup() {
    KafkaGroupTestContext context = new KafkaGroupTestContext();
    ClassicCoordinator classic = context.coordinators.classic();
    var waiting =
        (Waiting<JoinResult>)
            context.applyNow(
                classic.join(
                    context.joinRequest("", INSTANCE_ID, "range"), context, context.nowMs));
    context.nowMs += 500;
    JoinResult joinResult =
        ((Ready<JoinResult>)
                context.applyNow(classic.pollJoin(waiting.ticket(), context, context.nowMs)))
            .value();
    context.applyNow(
        classic.sync(
            KafkaGroupTestContext.syncRequest(joinResult, INSTANCE_ID), context, context.nowMs));
    RequestingMember member = new RequestingMember(joinResult.memberId(), INSTANCE_ID);
    var commit = KafkaGroupTestContext.commitRequest(member, joinResult.generation(), 1, 18);
    context.applyNow(classic.commit(commit, context, context.nowMs));
    return context.table;
  }

  private static GroupTable consumerProtocolGroup() {
    KafkaGroupTestContext context = new KafkaGroupTestContext();
    var join =
        new ConsumerRequest(
            KafkaGroupTestContext.GROUP,
            "member",
            ConsumerRequest.JOIN_EPOCH,
            new ConsumerMetadata("client", "/127.0.0.1", INSTANCE_ID, 600_000, false),
            Optional.of(List.of("t")),
            Optional.of("u.*"),
            new ConsumerRequest.ResolvedPattern("u.*", List.of("u")),
            Optional.of(Set.of()));
    context.applyNow(context.coordinators.consumer().heartbeat(join, context, context.nowMs));
    return context.table;
  }

  private void addRecords(String title, GroupTable table) {
    Group group = table.group(KafkaGroupTestContext.GROUP).orElseThrow();
    List<GroupRecord> records = new ArrayList<>();
    records.add(new GroupRecord.GroupSet(group.name(), group.header().orElseThrow()));
    group
        .members()
        .values()
        .forEach(member -> records.add(new GroupRecord.MemberSet(group.name(), member)));
    group
        .offsets()
        .forEach((partition, offset) ->
            records.add(new GroupRecord.OffsetSet(group.name(), partition, offset)));
    StringBuilder lines = new StringBuilder();
    for (GroupRecord record : records) {
      lines.append(UTF_8.decode(GroupRecordJson.key(record))).append("\n  ");
      lines.append(UTF_8.decode(GroupRecordJson.value(record).orElseThrow())).append('\n');
    }
    golden.add(title, lines.toString());
  }
}
