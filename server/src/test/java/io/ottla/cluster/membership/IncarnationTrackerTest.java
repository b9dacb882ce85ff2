package io.ottla.cluster.membership;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.cluster.directory.identity.NodeFile;
import io.ottla.cluster.directory.identity.NodeFiles;
import io.ottla.platform.disk.SimulatedDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Three nodes and copies of their disks, without sockets: the test says who hears whom. */
class IncarnationTrackerTest {
  private static final Path HOME = Path.of("/data").toAbsolutePath();
  private static final long STEP_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  private long nowNanos;
  private Machine first;
  private Machine second;
  private Machine third;

  /** A process on a disk. */
  private final class Machine {
    final SimulatedDisk disk;
    final IncarnationTracker witness;
    NodeFile file;

    Machine(SimulatedDisk disk) throws IOException {
      this.disk = disk;
      NodeFiles files = new NodeFiles(disk, HOME);
      witness = new IncarnationTracker(files, nowNanos);
      file = witness.step(files.open(), List.of(), nowNanos);
    }

    /** Starts another process, on a copy of the disk as a power cut would leave it. */
    Machine again(Random random) throws IOException {
      SimulatedDisk left = disk.fork();
      left.powerCycle(random);
      return new Machine(left);
    }

    Machine again() throws IOException {
      return again(new Random(1));
    }

    NodeStatus word() {
      return new NodeStatus(
          file.uuid(),
          file.deploymentId(),
          file.nodes(),
          file.replaced(),
          file.starts(),
          List.of(),
          List.of(),
          "",
          QuorumStatus.NONE,
          MigrationStatus.NONE,
          0,
          BrokersStatus.NONE);
    }

    void hear(List<NodeStatus> words) {
      file = witness.step(file, words, nowNanos);
    }

    boolean isOutdated() {
      return file.starts().outdated();
    }

    private boolean listensTo(Machine other) {
      Optional<UUID> run = Optional.of(other.file.starts().now().run());
      return !isOutdated() && file.starts().runOf(other.file.uuid()).equals(run);
    }

    boolean worksWith(Machine other) {
      return listensTo(other) && other.listensTo(this);
    }
  }

  @BeforeEach
  void found() throws IOException {
    List<SimulatedDisk> disks = new ArrayList<>();
    List<UUID> nodes = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      SimulatedDisk disk = new SimulatedDisk();
      disk.createDirectoriesDurably(HOME);
      disks.add(disk);
      nodes.add(new NodeFiles(disk, HOME).open().uuid());
    }
    UUID deployment = UUID.randomUUID();
    for (SimulatedDisk disk : disks) {
      NodeFiles files = new NodeFiles(disk, HOME);
      files.write(files.open().memberOf(deployment, nodes, List.of()));
    }
    first = new Machine(disks.get(0));
    second = new Machine(disks.get(1));
    third = new Machine(disks.get(2));
    meet(first, second, third);
  }

  /** Lets all decide at the same moment. Each hears the others in another order. */
  private void step(Machine... machines) {
    nowNanos += STEP_NANOS;
    List<NodeStatus> words = List.of(machines).stream().map(Machine::word).toList();
    for (int i = 0; i < machines.length; i++) {
      machines[i].hear(i % 2 == 0 ? words : words.reversed());
    }
  }

  private void pass(long nanos, Machine... machines) {
    for (long passed = 0; passed < nanos; passed += STEP_NANOS) {
      step(machines);
    }
  }

  private void meet(Machine... machines) {
    pass(IncarnationTracker.HEARING_NANOS + 3 * STEP_NANOS, machines);
  }

  @Test
  void ofTwoCopiesThatStartAtOnceBothOthersTakeTheSame() throws IOException {
    Machine one = third.again();
    Machine other = third.again();

    meet(first, second, one, other);

    Machine taken = one.isOutdated() ? other : one;
    assertThat(one.isOutdated()).isNotEqualTo(other.isOutdated());
    assertThat(List.of(first, second)).allMatch(taken::worksWith);
  }

  @Test
  void aCopyOfARunningNodeNeverTakesItsPlace() throws IOException {
    Machine copy = third.again();

    for (long passed = 0; passed < 2 * IncarnationTracker.BEAT_NANOS; passed += STEP_NANOS) {
      step(first, second, third, copy);
      assertThat(List.of(first, second)).allMatch(third::worksWith);
    }

    assertThat(copy.isOutdated()).isTrue();
  }

  @Test
  void anImageOfARunningNodeIsKnownByItsBeatAfterAPowerCutOfAll() throws IOException {
    SimulatedDisk image = third.disk.fork();
    pass(2 * IncarnationTracker.BEAT_NANOS + STEP_NANOS, first, second, third);
    Machine witness = first.again();
    Machine old = new Machine(image);

    meet(witness, old);

    assertThat(old.isOutdated()).isTrue();
    assertThat(witness.listensTo(old)).isFalse();
  }

  @Test
  void anOlderCopyGainsNothingByStartsOfItsOwn() throws IOException {
    Machine old = third.again().again().again();
    meet(first, second, third.again());

    meet(first, old);
    for (int i = 0; i < 40; i++) {
      old = old.again();
    }

    assertThat(old.isOutdated()).isTrue();
  }

  @Test
  void aNodeThatWasAwayIsToldWhatItMissedBeforeItChooses() throws IOException {
    Machine old = third.again();
    Machine moved = third.again();
    meet(first, moved);
    Machine back = second.again();

    pass(IncarnationTracker.HEARING_NANOS / 2, back, old);
    meet(back, old, moved);

    assertThat(old.isOutdated()).isTrue();
    assertThat(back.worksWith(moved)).isTrue();
  }

  /** Until the witnesses meet, each pair looks like a deployment of which one node is away. */
  @Test
  void twoCopiesThatHaveBothTakenPartAreBothRefusedWhenTheirWitnessesMeet() throws IOException {
    Machine one = third.again();
    Machine other = third.again().again();
    meet(first, one);
    meet(second, other);
    assertThat(first.worksWith(one) && second.worksWith(other)).isTrue();

    meet(first, second, one, other);

    assertThat(List.of(one, other)).allMatch(Machine::isOutdated);
    assertThat(first.worksWith(second)).isTrue();
  }

  @Test
  void aNodeThatHasStartedVeryOftenWhileAnotherWasAwayWorksWithIt() throws IOException {
    for (int i = 0; i < 40; i++) {
      third = third.again();
    }

    meet(first, third);

    assertThat(first.worksWith(third)).isTrue();
  }

  @Test
  void aDiskThatRefusesToBeWrittenShutsNobodyOut() throws IOException {
    third.disk.failPowerAfter(0);
    first = first.again();

    pass(2 * IncarnationTracker.BEAT_NANOS, first, third);

    assertThat(first.worksWith(third)).isTrue();
    third = third.again();
    meet(first, third);
    assertThat(first.worksWith(third)).isTrue();
  }

  /** The power goes between any two steps of a write, and words come late or never. */
  @Test
  void aNodeWhoseDiskIsNeverCopiedIsNeverShutOut() throws IOException {
    long seed = Long.getLong("ottla.seed", System.nanoTime());
    Random random = new Random(seed);
    Machine[] all = {first, second, third};
    List<NodeStatus> words = new ArrayList<>(List.of(first.word(), second.word(), third.word()));
    for (int step = 0; step < 1_500; step++) {
      nowNanos += STEP_NANOS;
      int one = random.nextInt(all.length);
      switch (random.nextInt(12)) {
        case 0 -> all[one] = startAfterACutStart(all[one], random);
        case 1 -> all[one].disk.failPowerAfter(random.nextInt(20));
        case 2, 3, 4, 5 -> words.set(one, all[one].word());
        default -> all[one].hear(words.stream().filter(_ -> random.nextInt(3) > 0).toList());
      }
      assertThat(all).as("seed=%d step=%d", seed, step).noneMatch(Machine::isOutdated);
    }

    int away = random.nextInt(all.length);
    meet(all[(away + 1) % 3], all[(away + 2) % 3]);
    assertThat(all[(away + 1) % 3].worksWith(all[(away + 2) % 3])).as("seed=%d", seed).isTrue();
  }

  private Machine startAfterACutStart(Machine before, Random random) throws IOException {
    SimulatedDisk disk = before.disk.fork();
    disk.powerCycle(random);
    disk.failPowerAfter(random.nextInt(30));
    try {
      var _ = new Machine(disk);
    } catch (IOException e) {
      // The power went while the file was read or mended.
    }
    disk.powerCycle(random);
    return new Machine(disk);
  }
}
