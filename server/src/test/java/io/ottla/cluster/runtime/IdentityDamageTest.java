package io.ottla.cluster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.awaitility.Awaitility.await;

import io.ottla.cluster.api.AuthorizationContext;
import io.ottla.cluster.runtime.broker.Broker;
import io.ottla.cluster.runtime.broker.BrokerState;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.service.admin.DescribeClusters;
import io.ottla.service.admin.Readiness;
import io.ottla.testkit.Seeds;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Random;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests startup after random damage to identity files and broker directories. The server must
 * either serve all acknowledged events or report why it cannot, and must never delete a broker's
 * data.
 *
 * <p>Startup must succeed whenever {@link IdentityDamage} requires it. In other cases the brokers
 * may also start without electing a leader, if a majority has lost acknowledged entries.
 *
 * <p>{@code -Dottla.damages=N} sets the number of iterations, and {@code -Dottla.seed=N} replays a
 * run.
 */
@Execution(ExecutionMode.CONCURRENT)
@Tag("merge")
class IdentityDamageTest {
  private static final int ITERATIONS = Integer.getInteger("ottla.damages", 2);

  /** The acknowledged events in each template, by the number of brokers. */
  private static final Map<Integer, AckedEvents> EVENTS = new ConcurrentHashMap<>();

  @TempDir static Path templates;
  @TempDir Path temp;

  private final SystemDisk disk = new SystemDisk();
  private AckedEvents events;
  private int servedRuns;
  private int leaderlessRuns;

  /** Creates data directories, and stale copies of them that lack one startup and some events. */
  @BeforeAll
  static void createTemplates() throws IOException {
    for (int brokers : List.of(1, 3)) {
      Path current = templates.resolve("current-" + brokers);
      AckedEvents acked = new AckedEvents("c1");
      try (var deployment = TestDeployment.open(current)) {
        deployment.createCluster("c1", brokers);
        deployment.createTopic("t", 3);
        acked.publish(deployment, 10);
      }
      AckedEvents.copyTree(current, templates.resolve("stale-" + brokers));
      try (var deployment = TestDeployment.open(current)) {
        deployment.awaitReady();
        acked.publish(deployment, 10);
      }
      EVENTS.put(brokers, acked);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  void randomDamageLosesNoAckedEventAndDeletesNoData(int brokers) throws IOException {
    long seed = Seeds.current();
    Path stale = temp.resolve("old");
    Path current = temp.resolve("now");
    createData(brokers, current, stale);

    for (int i = 0; i < ITERATIONS; i++) {
      damageAndVerify(new Random(seed + i), "seed %d".formatted(seed + i), brokers, current, stale);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  void toleratesDamageToOneCopyOfEachIdentityFile(int brokers) throws IOException {
    long seed = Seeds.current();
    Path stale = temp.resolve("old");
    Path current = temp.resolve("now");
    createData(brokers, current, stale);

    for (int i = 0; i < ITERATIONS; i++) {
      Random random = new Random(seed + i);
      Path data = copyOf(current);
      IdentityDamage damage = new IdentityDamage(brokers);
      for (Path file : identityFiles(data)) {
        if (file.toString().endsWith(".json")) {
          Path victim = random.nextBoolean() ? file : redundantCopyOf(file);
          damage.recordFile(data, victim, damageFile(random, data, victim, stale));
        }
      }

      assertThat(damage.mustServe()).as("seed %d: %s", seed + i, damage).isTrue();
      startAndVerify(data, "seed %d: %s".formatted(seed + i, damage), damage);
      disk.deleteTree(data);
    }

    assertThat(servedRuns).isEqualTo(ITERATIONS);
  }

  @Test
  void rebuildsBrokerThatLostDirectoryOrIdentity() throws IOException {
    Path stale = temp.resolve("old");
    Path current = temp.resolve("now");
    createData(3, current, stale);

    for (String lost : List.of("directory", "identity")) {
      Path data = copyOf(current);
      Path broker = data.resolve("c1/broker-2");
      if (lost.equals("directory")) {
        disk.deleteTree(broker);
      } else {
        Files.delete(broker.resolve("broker.json"));
        Files.delete(broker.resolve("broker.copy"));
      }
      IdentityDamage damage = new IdentityDamage(3);
      damage.recordBroker(2, "lost " + lost);

      startAndVerify(data, damage.toString(), damage);
      disk.deleteTree(data);
    }

    assertThat(servedRuns).isEqualTo(2);
  }

  /**
   * Without the cluster files, the stale copy looks like a broker that crashed during its last
   * startup.
   */
  @Test
  void undetectedStaleCopyDoesNotCountTowardsQuorum() throws IOException {
    Path stale = temp.resolve("old");
    Path data = temp.resolve("now");
    createData(3, data, stale);
    IdentityDamage damage = new IdentityDamage(3);
    disk.deleteTree(data.resolve("c1/broker-1"));
    damage.recordBroker(1, "deleted broker-1");
    disk.deleteTree(data.resolve("c1/broker-3"));
    AckedEvents.copyTree(stale.resolve("c1/broker-3"), data.resolve("c1/broker-3"));
    damage.recordBroker(3, "stale broker-3");
    for (String file : List.of("c1/cluster.json", "c1/cluster.copy")) {
      Files.delete(data.resolve(file));
      damage.recordFile(data, data.resolve(file), "deleted " + file);
    }

    startAndVerify(data, damage.toString(), damage);

    assertThat(leaderlessRuns).isEqualTo(1);

    try (var recovery = OfflineRecovery.open(List.of(data), disk, InstantSource.system())) {
      recovery.recoverAllGroups("c1", OptionalInt.of(2), true);
    }
    startAndVerify(data, "after the recovery", damage);

    assertThat(servedRuns).isEqualTo(1);
  }

  private void damageAndVerify(Random random, String context, int brokers, Path current, Path stale)
      throws IOException {
    Path data = copyOf(current);
    IdentityDamage damage = damageRandomly(random, brokers, data, stale);
    String description = context + ": " + damage;
    List<String> markers = createMarkers(data, brokers);

    startAndVerify(data, description, damage);

    assertThat(markers).as(description).isSubsetOf(fileNames(data));
    disk.deleteTree(data);
  }

  private Path copyOf(Path current) throws IOException {
    Path data = Files.createDirectory(temp.resolve("data"));
    AckedEvents.copyTree(current, data);
    return data;
  }

  private static Path redundantCopyOf(Path json) {
    return json.resolveSibling(json.getFileName().toString().replace(".json", ".copy"));
  }

  private void createData(int brokers, Path current, Path stale) throws IOException {
    AckedEvents.copyTree(templates.resolve("current-" + brokers), current);
    AckedEvents.copyTree(templates.resolve("stale-" + brokers), stale);
    events = EVENTS.get(brokers).copy();
  }

  private IdentityDamage damageRandomly(Random random, int brokers, Path data, Path stale)
      throws IOException {
    IdentityDamage damage = new IdentityDamage(brokers);
    boolean useStaleDirectory = random.nextInt(3) == 0;
    if (useStaleDirectory) {
      int id = random.nextInt(brokers) + 1;
      String broker = "c1/broker-" + id;
      disk.deleteTree(data.resolve(broker));
      AckedEvents.copyTree(stale.resolve(broker), data.resolve(broker));
      damage.recordBroker(id, "stale " + broker);
      if (brokers == 1) {
        // Do no further damage: with no peers and no identity files, the stale copy would be
        // indistinguishable from the current directory.
        return damage;
      }
    }
    for (int i = random.nextInt(3); i > 0; i--) {
      damageDirectory(random, brokers, data, damage);
    }
    List<Path> files = identityFiles(data);
    for (int i = random.nextInt(4); i > 0; i--) {
      Path file = files.get(random.nextInt(files.size()));
      if (Files.exists(file)) {
        damage.recordFile(
            data, file, damageFile(random, data, file, useStaleDirectory ? null : stale));
      }
    }
    return damage;
  }

  private void damageDirectory(Random random, int brokers, Path data, IdentityDamage damage)
      throws IOException {
    int id = random.nextInt(brokers) + 1;
    int otherId = random.nextInt(brokers) + 1;
    Path directory = data.resolve("c1/broker-" + id);
    Path other = data.resolve("c1/broker-" + otherId);
    switch (random.nextInt(3)) {
      case 0 -> {
        disk.deleteTree(directory);
        damage.recordBroker(id, "deleted " + directory.getFileName());
      }
      case 1 -> {
        if (Files.exists(directory) && Files.exists(other) && !directory.equals(other)) {
          Files.move(directory, data.resolve("between"));
          Files.move(other, directory);
          Files.move(data.resolve("between"), other);
          String description = "swapped " + directory.getFileName() + " " + other.getFileName();
          damage.recordBroker(id, description);
          damage.recordBroker(otherId, description);
        }
      }
      default -> {
        Files.deleteIfExists(directory.resolve("broker.json"));
        Files.deleteIfExists(directory.resolve("broker.copy"));
        damage.recordBroker(id, "no identity in " + directory.getFileName());
      }
    }
  }

  private static List<Path> identityFiles(Path data) throws IOException {
    try (Stream<Path> paths = Files.walk(data)) {
      return paths
          .filter(path ->
              path.getFileName().toString().matches("(deployment|cluster|broker)\\.(json|copy)"))
          .sorted()
          .toList();
    }
  }

  private static String damageFile(Random random, Path data, Path file, Path stale)
      throws IOException {
    byte[] bytes = Files.readAllBytes(file);
    String name = data.relativize(file).toString();
    return switch (random.nextInt(stale == null ? 4 : 5)) {
      case 0 -> {
        Files.delete(file);
        yield "deleted " + name;
      }
      case 1 -> {
        Files.write(file, Arrays.copyOf(bytes, random.nextInt(bytes.length)));
        yield "truncated " + name;
      }
      case 2 -> {
        Files.write(file, new byte[bytes.length]);
        yield "zeroed " + name;
      }
      case 3 -> {
        bytes[random.nextInt(bytes.length)] ^= (byte) (1 << random.nextInt(8));
        Files.write(file, bytes);
        yield "flipped a bit in " + name;
      }
      default -> {
        Path staleFile = stale.resolve(data.relativize(file).toString());
        if (Files.exists(staleFile)) {
          Files.copy(staleFile, file, StandardCopyOption.REPLACE_EXISTING);
        }
        yield "stale " + name;
      }
    };
  }

  /**
   * Creates a uniquely named file in each broker directory, so that the directory can be found
   * after a rename. Returns the file names.
   */
  private static List<String> createMarkers(Path data, int brokers) throws IOException {
    List<String> markers = new ArrayList<>();
    for (int broker = 1; broker <= brokers; broker++) {
      Path topics = data.resolve("c1/broker-" + broker + "/topics");
      if (Files.exists(topics)) {
        markers.add("mark-" + broker);
        Files.createFile(topics.resolve("mark-" + broker));
      }
    }
    return markers;
  }

  private static List<String> fileNames(Path data) throws IOException {
    try (Stream<Path> paths = Files.walk(data)) {
      return paths.map(path -> path.getFileName().toString()).toList();
    }
  }

  /**
   * Opens the deployment and asserts that it serves all events or, if the damage permits a failure,
   * reports the reason.
   */
  private void startAndVerify(Path data, String description, IdentityDamage damage)
      throws IOException {
    try (TestDeployment deployment = TestDeployment.open(data)) {
      Optional<List<String>> reasons = startupErrors(deployment, description);
      if (reasons.isPresent()) {
        assertThat(damage.mustServe())
            .as("%s must be served: %s", description, reasons.get())
            .isFalse();
        return;
      }
      Readiness readiness = new Readiness(deployment.deployment());
      if (!damage.mustServe() && majorityAwaitsRebuild(deployment)) {
        await(description)
            .untilAsserted(() ->
                assertThat(readiness.reasonsNotReady())
                    .anyMatch(r -> r.matches(".*no reachable leader.*until they are rebuilt.*")));
        leaderlessRuns++;
        return;
      }
      await(description).until(readiness::reasonsNotReady, List::isEmpty);
      assertThatCode(() -> events.awaitAll(deployment)).as(description).doesNotThrowAnyException();
      servedRuns++;
    } catch (IOException e) {
      assertThat(damage.mustOpen())
          .as("%s must not stop the process: %s", description, e)
          .isFalse();
      assertThat(e).as(description).hasMessageMatching("(?s).*(deployment\\.json|--data-dir).*");
    }
  }

  /**
   * Returns whether a majority of the brokers are running but have lost acknowledged entries, and
   * therefore do not vote (decision 13).
   */
  private static boolean majorityAwaitsRebuild(TestDeployment deployment) {
    List<Broker> brokers = deployment.deployment().find("c1").orElseThrow().brokers();
    long waiting =
        brokers.stream()
            .flatMap(broker -> broker.raft().flatMap(raft -> raft.outOfSyncReason(0)).stream())
            .filter(reason -> reason.contains("is being rebuilt"))
            .count();
    return waiting * 2 > brokers.size();
  }

  /**
   * Returns why the cluster or a majority of its brokers did not start, or empty if they started.
   */
  private static Optional<List<String>> startupErrors(
      TestDeployment deployment, String description) {
    List<OfflineCluster> offline =
        new DescribeClusters(deployment.deployment(), AuthorizationContext.UNLIMITED)
            .offlineClusters();
    if (!offline.isEmpty()) {
      assertThat(offline).as(description).allMatch(cluster -> !cluster.reason().isEmpty());
      return Optional.of(offline.stream().map(OfflineCluster::reason).toList());
    }
    List<Broker> brokers = deployment.deployment().find("c1").orElseThrow().brokers();
    long running = brokers.stream().filter(b -> b.state() == BrokerState.RUNNING).count();
    if (running * 2 > brokers.size()) {
      return Optional.empty();
    }
    List<String> reasons = new Readiness(deployment.deployment()).reasonsNotReady();
    assertThat(reasons)
        .as(description)
        .anyMatch(reason -> reason.matches("(?s).*cannot start broker .*no files were modified.*"));
    return Optional.of(reasons);
  }
}
