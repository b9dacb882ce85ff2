package io.ottla.state.group;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ottla.state.group.classic.ClassicCoordinator;
import io.ottla.state.group.classic.ClassicReply.Joined;
import io.ottla.state.group.classic.ClassicReply.Ready;
import io.ottla.state.group.classic.ClassicReply.Waiting;
import io.ottla.state.group.classic.ClassicRequest.RequestingMember;
import io.ottla.state.group.model.Group;
import io.ottla.state.group.model.GroupRecord;
import io.ottla.state.group.model.GroupRecordJson;
import io.ottla.state.group.model.GroupTable;
import io.ottla.state.group.model.MemberClient;
import io.ottla.testkit.Golden;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** The records that each of the three protocols leaves in {@code __consumer_offsets}. */
class GroupFormatsTest {
  private static final Optional<String> INSTANCE = Optional.of("instance");

  private final Golden golden = Golden.named("consumer-groups");

  @Test
  void recordsAndCheckpointKeepTheirBytes() throws IOException {
    addRecords("a group over HTTP", overHttp());
    addRecords("a group of Kafka's classic protocol", classic());
    addRecords("a group of Kafka's consumer protocol", ofConsumerProtocol());
    golden.add("the first group in a checkpoint", overHttp().capture().toBytes());
    addRecords("a member over HTTP with its name and address", named());

    golden.verify();
  }

  private static GroupTable overHttp() {
    World world = new World().topic("t", 2);
    world.poll(World.polling(ClassicWorld.GROUP, "7", "t"), 3);
    world.apply();
    return world.table;
  }

  private static GroupTable named() {
    World world = new World().topic("t", 1);
    var client = new MemberClient(Optional.of("pack-1"), Optional.of("10.0.0.7"));
    var join = new GroupRequest.Join(ClassicWorld.GROUP, "7", World.to("t"), client);
    world.granted(world.coordinator.join(join, world, world.nowMs));
    world.apply();
    return world.table;
  }

  private static GroupTable classic() {
    ClassicWorld world = new ClassicWorld();
    ClassicCoordinator classic = world.coordinators.classic();
    var waiting =
        (Waiting<Joined>)
            world.now(classic.join(world.joining("", INSTANCE, "range"), world, world.nowMs));
    world.nowMs += 500;
    Joined place =
        ((Ready<Joined>) world.now(classic.joined(waiting.ticket(), world, world.nowMs))).value();
    world.now(classic.sync(ClassicWorld.syncing(place, INSTANCE), world, world.nowMs));
    RequestingMember caller = new RequestingMember(place.memberId(), INSTANCE);
    var commit = ClassicWorld.committing(caller, place.generation(), 1, 18);
    world.now(classic.commit(commit, world, world.nowMs));
    return world.table;
  }

  private static GroupTable ofConsumerProtocol() {
    ClassicWorld world = new ClassicWorld();
    var join =
        new ConsumerRequest(
            ClassicWorld.GROUP,
            "member",
            ConsumerRequest.JOINS,
            new ConsumerMetadata("client", "/127.0.0.1", INSTANCE, 600_000, false),
            Optional.of(List.of("t")),
            Optional.of("u.*"),
            new ConsumerRequest.Matches("u.*", List.of("u")),
            Optional.of(Set.of()));
    world.now(world.coordinators.consumer().heartbeat(join, world, world.nowMs));
    return world.table;
  }

  private void addRecords(String title, GroupTable table) {
    Group group = table.group(ClassicWorld.GROUP).orElseThrow();
    List<GroupRecord> records = new ArrayList<>();
    records.add(new GroupRecord.GroupSet(group.name(), group.header().orElseThrow()));
    group
        .members()
        .values()
        .forEach(each -> records.add(new GroupRecord.MemberSet(group.name(), each)));
    group
        .offsets()
        .forEach((at, offset) -> records.add(new GroupRecord.OffsetSet(group.name(), at, offset)));
    StringBuilder lines = new StringBuilder();
    for (GroupRecord record : records) {
      lines.append(UTF_8.decode(GroupRecordJson.key(record))).append("\n  ");
      lines.append(UTF_8.decode(GroupRecordJson.value(record).orElseThrow())).append('\n');
    }
    golden.add(title, lines.toString());
  }
}
