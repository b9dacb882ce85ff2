package io.ottla.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.driver.Api;
import io.ottla.driver.FreePorts;
import io.ottla.driver.ServerProcess;
import io.ottla.http.server.RouteAttacks;
import io.ottla.kafka.server.KafkaAttacks;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.security.authorization.Permissions;
import io.ottla.security.token.TokenFile;
import io.ottla.security.token.Tokens;
import io.ottla.testkit.HangTimeout;
import io.ottla.testkit.SmallestMemory;
import io.ottla.testkit.TestScale;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs every {@link Attack} against a server process with the default heap, while another owner
 * publishes and reads. {@code -Dottla.attacks=REGEX} selects attacks by name, and {@code
 * -Dottla.attackers=N} sets how many clients send each kind of request. {@code -Dottla.small=true}
 * gives the server the smallest {@code memory}, within which it must stay.
 *
 * <p>It attacks every route and every Kafka API as the weakest principal that may call it. {@code
 * RouteAttacksTest} and {@code KafkaAttacksTest} fail if one has no attack. Each array of a Kafka
 * request gets equal elements, and elements whose hash codes collide.
 */
@Tag("soak")
class AvailabilityTest {
  private static final int CLIENTS = Integer.getInteger("ottla.attackers", TestScale.of(3, 16));
  private static final int VALUE_BYTES = 900_000;
  private static final String VICTIM_TOPIC = "theirs";

  @TempDir private Path directory;
  private final Map<String, String> tokensByPermissions = new HashMap<>();
  private int httpPort;
  private int kafkaPort;
  private String adminToken;
  private String victimToken;

  private static List<Attack> attacks() {
    String names = System.getProperty("ottla.attacks", ".*");
    return Stream.concat(RouteAttacks.all().stream(), KafkaAttacks.all().stream())
        .filter(attack -> attack.name().matches(names))
        .toList();
  }

  @Test
  @Timeout(value = 2, unit = TimeUnit.HOURS)
  void serverServesAnotherOwnerDuringEveryAttackAndStartsAgain() throws Exception {
    httpPort = FreePorts.find(2).getFirst();
    kafkaPort = httpPort + 1;
    adminToken = tokenFor("admin");
    victimToken = tokenFor("produce:%s consume:%s".formatted(VICTIM_TOPIC, VICTIM_TOPIC));
    String workerToken = tokenFor(RouteAttacks.WORKER);
    attacks().forEach(attack -> attack.permissions().ifPresent(this::tokenFor));

    try (ServerProcess server = start();
        Api admin = api(adminToken);
        Api worker = api(workerToken)) {
      admin.post("/cluster", Api.object().put("name", "main").put("num_brokers", 1)).expect(201);
      admin.post("/topic", Api.object().put("name", VICTIM_TOPIC)).expect(201);
      admin
          .post("/topic", Api.object().put("name", Attack.TOPIC).put("partitions", 20))
          .expect(201);
      RouteAttacks.prepare(admin, worker);
      List<String> failures = new ArrayList<>();
      for (Attack attack : attacks()) {
        System.out.println(Instant.now() + " " + attack.name());
        try {
          run(attack, admin);
        } catch (Exception | AssertionError e) {
          e.printStackTrace(System.out);
          failures.add(attack.name() + ": " + e);
        }
        assertLogIsClean(server, attack.name());
        if (Attack.IS_SMALL) {
          SmallestMemory.assertPeakBelow(SmallestMemory.MIB, server);
        }
      }
      assertThat(failures).isEmpty();
    }

    try (ServerProcess server = start();
        Api victim = api(victimToken)) {
      Awaitility.await().until(() -> victim.get("/health/ready").status() == 200);
      publishAndRead();
      assertLogIsClean(server, "restart");
    }
  }

  private void run(Attack attack, Api admin) throws Exception {
    var topic = Api.object().put("name", Attack.TOPIC).put("partitions", 20);
    assertThat(admin.post("/topic", topic).status()).isIn(201, 409);
    KafkaAttacks.prepare(kafkaPort, adminToken);
    attack.run(
        new Attack.Target(
            httpPort, kafkaPort, attack.permissions().map(this::tokenFor), adminToken, CLIENTS),
        () -> {
          publishAndRead();
          return null;
        });
  }

  /** Makes one attempt over each protocol, on new connections. */
  private void publishAndRead() throws IOException, InterruptedException {
    KafkaAttacks.publishAndRead(kafkaPort, victimToken, VICTIM_TOPIC, VALUE_BYTES);

    try (Api victim = api(victimToken)) {
      var event = Api.object().put("topic", VICTIM_TOPIC).put("partition", 0);
      var published =
          victim.post("/events", event.put("value", "v".repeat(VALUE_BYTES))).expect(201);
      long offset = published.required("offset").asLong();
      var page =
          victim.get("/events?topic=%s&partition=0&offset=%d".formatted(VICTIM_TOPIC, offset));
      assertThat(page.expect(200).at("/events/0/value").asString().length()).isEqualTo(VALUE_BYTES);
    }
  }

  private static void assertLogIsClean(ServerProcess server, String step) throws IOException {
    assertThat(Files.readAllLines(server.log()))
        .as(step)
        .filteredOn(line -> line.contains("OutOfMemoryError") || line.contains(" ERROR "))
        .isEmpty();
  }

  private String tokenFor(String permissions) {
    var file = new TokenFile(new SystemDisk(), directory.resolve("tokens.json"));
    String name = "token-" + tokensByPermissions.size();
    if (!tokensByPermissions.containsKey(permissions)) {
      try {
        var tokens = new Tokens(file, InstantSource.system());
        tokensByPermissions.put(
            permissions,
            tokens
                .create(name, Permissions.parse(permissions), Optional.empty())
                .secret()
                .reveal());
      } catch (Exception e) {
        throw new AssertionError("cannot create a token", e);
      }
    }
    return tokensByPermissions.get(permissions);
  }

  private Api api(String token) {
    return new Api(URI.create("http://token:" + token + "@127.0.0.1:" + httpPort));
  }

  private ServerProcess start() throws IOException, InterruptedException {
    var command =
        new ServerProcess.Command(
            System.getProperty("java.class.path"),
            List.of(
                "-Xmx512m",
                "-XX:TieredStopAtLevel=1",
                "-XX:+ExitOnOutOfMemoryError",
                "--sun-misc-unsafe-memory-access=allow",
                "--enable-native-access=ALL-UNNAMED"),
            List.of(
                "--port=" + httpPort,
                "--kafka-port=" + kafkaPort,
                "--data-dir=data",
                "--token-file=tokens.json"),
            directory,
            directory.resolve("server.log"));
    ServerProcess server =
        ServerProcess.start(
            Attack.IS_SMALL ? SmallestMemory.apply(command, Path.of("..")) : command,
            HangTimeout.DURATION);
    server.killAtExit();
    return server;
  }
}
