package io.ottla.browser;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import io.ottla.testkit.HangTimeout;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Runs every reading command and opens every page, on a server with members of a classic group, a
 * KIP-848 group and a share group, and an open transaction.
 */
class BesideKafkaClientsIT {
  @RegisterExtension
  static final ConsoleExtension console =
      ConsoleExtension.of(() -> ConsoleServer.start(List.of(), "--bucket", "bucket"));

  private static final Duration POLL = Duration.ofMillis(100);
  private static final List<AutoCloseable> CLIENTS = new ArrayList<>();

  private static final List<String> COMMANDS =
      """
      status
      cluster list
      cluster describe c1
      topic list --internal
      topic describe orders
      topic erasures orders
      consume orders -c 1
      consume __consumer_offsets -c 1
      offset show --group classic --topic orders
      offset show --group consumer --topic orders
      group list
      group describe classic
      group describe consumer
      transaction list
      disk list
      limits list
      queue list
      queue describe share
      job list share
      job describe share --topic orders --partition 0 --offset 0
      schedule list
      schedule describe leap-day
      webhook list
      webhook describe out
      webhook attempts out
      incoming-webhook list
      incoming-webhook describe in
      schema list
      schema get orders-value
      schema rejections orders
      export
      node list
      feature list
      backup status
      """
          .lines()
          .toList();

  /** These need a token file, and show nothing about clients. */
  private static final List<String> OTHER_COMMANDS = List.of("token list");

  private static final List<String> PAGES =
      List.of(
          "",
          "cluster",
          "cluster/c1",
          "disks",
          "topics",
          "topic/c1/orders",
          "topic/c1/__consumer_offsets",
          "producers",
          "consumers",
          "groups",
          "group/c1/classic",
          "group/c1/consumer",
          "queues",
          "queue/c1/share",
          "schedules",
          "schedule/c1/leap-day",
          "webhooks",
          "webhook/c1/out",
          "incoming/c1/in",
          "schemas",
          "schema/c1/orders-value",
          "backups",
          "access");

  @BeforeAll
  static void startClients() throws Exception {
    console.post("/backup/init", "{}", 200);
    String address =
        console
            .post("/cluster", "{'name':'c1','num_brokers':1}", 201)
            .findValue("kafka_address")
            .asString();
    console.createTopic("orders");
    console.createTopic("quiet");
    console.post(
        "/webhook",
        "{'name':'out','topics':['quiet'],'restricted':false,'url':'http://127.0.0.1:1/'}",
        201);
    console.post(
        "/incoming-webhook",
        "{'name':'in','topic':'quiet','verification':'gitlab','secret':'twenty-characters-long'}",
        201);
    console.post(
        "/schedule", "{'name':'leap-day','cron':'0 0 29 2 *','topic':'quiet','value':1}", 201);
    console.post("/registry/c1/subjects/orders-value/versions", "{'schema':'\\'string\\''}", 200);
    console.post("/queue", "{'name':'share','topics':['orders']}", 201);
    console.post("/events", "{'topic':'orders','value':1}", 201);

    joinGroup(address, "classic");
    joinGroup(address, "consumer");
    var worker =
        new KafkaShareConsumer<>(
            Map.<String, Object>of("bootstrap.servers", address, "group.id", "share"),
            new StringDeserializer(),
            new StringDeserializer());
    CLIENTS.add(worker);
    worker.subscribe(List.of("orders"));
    await()
        .atMost(HangTimeout.DURATION)
        .pollInSameThread()
        .until(() -> !worker.poll(POLL).isEmpty());
    var producer =
        new KafkaProducer<>(
            Map.of(
                "bootstrap.servers", address,
                "transactional.id", "open",
                "transaction.timeout.ms", "900000"),
            new StringSerializer(),
            new StringSerializer());
    CLIENTS.add(producer);
    producer.initTransactions();
    producer.beginTransaction();
    producer.send(new ProducerRecord<>("orders", "2")).get();
  }

  /** Joins the group that is named after its protocol. Heartbeats continue in the background. */
  private static void joinGroup(String address, String protocol) {
    Map<String, Object> config = new HashMap<>(Map.of("bootstrap.servers", address));
    config.put("group.id", protocol);
    config.put("group.protocol", protocol);
    config.put("auto.offset.reset", "earliest");
    config.put("max.poll.interval.ms", "900000");
    var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
    CLIENTS.add(consumer);
    consumer.subscribe(List.of("orders", "quiet"));
    await()
        .atMost(HangTimeout.DURATION)
        .pollInSameThread()
        .until(() -> !consumer.poll(POLL).isEmpty());
    consumer.commitSync();
  }

  @AfterAll
  static void closeClients() throws Exception {
    for (AutoCloseable client : CLIENTS) {
      client.close();
    }
  }

  @Test
  void everyReadingCommandSucceeds() throws Exception {
    List<String> failures = new ArrayList<>();
    try (URLClassLoader cli = loadCli()) {
      for (String command : COMMANDS) {
        for (String line : List.of(command, command + " --json")) {
          var output = new ByteArrayOutputStream();
          if (run(cli, line, output) != 0) {
            failures.add(line + ": " + output.toString(UTF_8));
          }
        }
      }
      var described = new ByteArrayOutputStream();
      run(cli, "group describe classic", described);

      assertThat(failures).isEmpty();
      assertThat(described.toString(UTF_8)).containsPattern("consumer-classic-\\S+ +yes ");
    }
    assertThat(
            find(
                "qa/testkit/golden/help.txt",
                "Usage: ./ottla ((?:[a-z-]+ )?(?:list|describe|show|get|status)) "))
        .isNotEmpty()
        .filteredOn(name -> !OTHER_COMMANDS.contains(name))
        .allMatch(name -> COMMANDS.stream().anyMatch(command -> command.startsWith(name)));
  }

  @Test
  void everyPageAndTabLoadsWithoutAnError() throws IOException {
    for (String view : PAGES) {
      openAndCheck(view);
      Locator tabs = console.page().locator("main nav.tabs a");
      for (String link : tabs.all().stream().map(tab -> tab.getAttribute("href")).toList()) {
        openAndCheck(link.substring("#/".length()));
      }
    }

    assertThat(PAGES.stream().map(view -> view.split("/", -1)[0]))
        .containsAll(find("console/src/main/js/app.js", "case '(\\w*)':"));
  }

  private static void openAndCheck(String view) {
    Page page = console.page();
    // Without this, the checks could see the previous view.
    page.navigate("about:blank");
    console.open(view);
    page.locator("main h1").waitFor();
    page.waitForCondition(() -> page.locator(".loading").count() == 0);

    assertThat(page.locator(".notice.error").allInnerTexts()).as(view).isEmpty();
    assertThat(page.locator("main").innerText()).as(view).doesNotContain("undefined", "NaN");
  }

  /** Returns the first group of each match in a file of the checkout. */
  private static List<String> find(String file, String regex) throws IOException {
    String text = Files.readString(Path.of("../..", file));
    return Pattern.compile(regex).matcher(text).results().map(match -> match.group(1)).toList();
  }

  /** Loads the packaged CLI into this process, because a JVM per command would take a minute. */
  private static URLClassLoader loadCli() throws IOException {
    Path target = Path.of("../../cli/target");
    List<URL> jars = new ArrayList<>(List.of(target.resolve("ottla-cli.jar").toUri().toURL()));
    try (Stream<Path> libraries = Files.list(target.resolve("lib"))) {
      for (Path library : libraries.toList()) {
        jars.add(library.toUri().toURL());
      }
    }
    return new URLClassLoader(jars.toArray(URL[]::new), ClassLoader.getPlatformClassLoader());
  }

  private static int run(ClassLoader cli, String line, OutputStream output)
      throws ReflectiveOperationException {
    Class<?> type = cli.loadClass("io.ottla.cli.terminal.Console");
    Map<String, String> environment = Map.of("OTTLA_URL", console.server().url().toString());
    Object terminal =
        type.getConstructor(
                InputStream.class, OutputStream.class, OutputStream.class, Map.class, String.class)
            .newInstance(InputStream.nullInputStream(), output, output, environment, "");
    return (int)
        cli.loadClass("io.ottla.cli.Main")
            .getMethod("run", type, String[].class)
            .invoke(null, terminal, line.split(" ", -1));
  }

  @Test
  void kafkasConsumersAreListedUnderGroupsWithTheirPartitions() {
    for (String group : List.of("classic", "consumer")) {
      console.open("groups");
      console.link(group).click();

      assertThat(console.rows("Members")).containsText(Pattern.compile("Active.*orders 0"));
      assertThat(console.rows("Partitions")).containsText(new String[] {"orders"});
      console.click("Reset offsets");
      assertThat(console.dialog()).containsText("Stop 1 active member first");
      console.click("Close");
    }
    console.open("consumers");
    assertThat(console.rows("Consumers").locator("[data-label=client]"))
        .containsText(new String[] {"Kafka", "Kafka"});
  }
}
