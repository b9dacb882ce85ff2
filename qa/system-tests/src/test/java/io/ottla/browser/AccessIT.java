package io.ottla.browser;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;

import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Route;
import com.microsoft.playwright.options.AriaRole;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.security.authorization.Permissions;
import io.ottla.security.token.TokenFile;
import io.ottla.security.token.Tokens;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Tests the console with token authentication enabled. */
class AccessIT {
  @TempDir private static Path directory;
  private static Tokens tokens;
  private static String adminToken;

  @RegisterExtension
  static final ConsoleExtension console = ConsoleExtension.of(AccessIT::startServer);

  private static ConsoleServer startServer() {
    try {
      Path file = directory.resolve("tokens.json");
      tokens = new Tokens(new TokenFile(new SystemDisk(), file), InstantSource.system());
      adminToken = createToken("boss", "admin");
      return ConsoleServer.start(
          List.of(), "--token-file", file.toString(), "--restricted-webhook-hosts", "127.0.0.1:1");
    } catch (Exception e) {
      throw new IllegalStateException(e);
    }
  }

  private static String createToken(String name, String permission) throws Exception {
    return tokens.create(name, Permissions.parse(permission), Optional.empty()).secret().reveal();
  }

  @BeforeAll
  static void createCluster() {
    signIn(adminToken);
    console.click("Create a cluster");
    console.field("Name").fill("c1");
    console.click("Create");
    assertThat(console.text("Cluster c1").first()).isVisible();
  }

  /** Reloads the page, which discards the previous token, and signs in as an administrator. */
  @BeforeEach
  void reloadAndSignIn() {
    console.allowFailedRequests(); // the page's first request has no token
    console.open("");
    console.page().reload();
    signIn(adminToken);
    assertThat(console.button("Sign out")).isVisible();
  }

  private static void signIn(String token) {
    console.field("Token").fill(token);
    console.click("Sign in");
  }

  @Test
  void createdTokenWorksUntilRevoked() throws Exception {
    console.link("Access").click();
    console.click("Create a token");
    console.field("Name").fill("shop");
    console.field("Grants").fill("describe:*");
    console.click("Create");
    String token = console.dialog().locator("pre").textContent();
    console.click("Close");
    assertThat(console.rows("Tokens").filter(withText("shop"))).hasCount(1);
    console.link("Audit log").click();
    assertThat(console.rows("Audit log").first()).containsText("token.create");
    console.click("Sign out");
    signIn(token);
    assertThat(console.text("Administrator access is required.")).isVisible();
    console.link("You").click();
    assertThat(console.text("Signed in as shop. Permissions: describe:*")).isVisible();
    console.link("Topics").click();
    assertThat(console.text("No topics yet.").or(console.rows("Topics").first())).isVisible();
    assertThat(console.button("Create a topic")).hasCount(0);

    tokens.revoke("shop");

    assertThat(console.page().getByRole(AriaRole.ALERT))
        .containsText("unknown, revoked or expired");
  }

  private static Locator.FilterOptions withText(String text) {
    return new Locator.FilterOptions().setHasText(text);
  }

  @Test
  void revokesTokenFromConsole() throws Exception {
    createToken("leaver", "describe:*");
    console.open("access");

    console.click("Revoke leaver");
    console.field("Type leaver to confirm").fill("leaver");
    console.click("Delete token");

    assertThat(console.rows("Tokens").filter(withText("leaver"))).hasCount(0);
    assertThat(console.button("Create a token")).isVisible();
  }

  @Test
  void tokenListAndSignInFormAreAccessible() {
    console.open("access");
    assertThat(console.button("Revoke boss")).isVisible();
    assertThat(console.axe().analyze().getViolations()).isEmpty();

    console.click("Sign out");

    assertThat(console.field("Token")).isVisible();
    assertThat(console.axe().analyze().getViolations()).isEmpty();
  }

  @Test
  void webhookGrantEnablesOnlyTheWebhooksThatItCovers() throws Exception {
    console.click("Create a topic");
    console.field("Name").fill("outbox");
    console.click("Create");
    assertThat(console.button("Publish")).isVisible();
    createWebhook("internal", "outbox");
    console.click("Sign out");
    signIn(createToken("portal", "webhook:outbox@customer-* consume:outbox@*"));

    assertThat(console.text("visible only to those who manage")).isVisible();
    assertThat(console.button("Edit")).hasCount(0);
    createWebhook("customer-1", "outbox");
    console.click("Pause customer-1");
    assertThat(console.status()).hasText("Paused");
  }

  @Test
  void scheduleIsChangedOnlyByItsOwner() throws Exception {
    console.click("Create a topic");
    console.field("Name").fill("invoices");
    console.click("Create");
    assertThat(console.button("Publish")).isVisible();
    switchUser("billing", "produce:invoices", "schedules");
    console.click("Create a schedule");
    console.field("Name").fill("monthly");
    console.field("Cron expression").fill("0 0 1 * *");
    console.field("Topic").fill("invoices");
    console.click("Create");
    console.click("Pause");
    assertThat(console.status()).hasText("Paused");

    switchUser("other", "produce:invoices", "schedule/c1/monthly");
    assertThat(console.status()).hasText("Paused");
    assertThat(console.button("Run now").or(console.button("Delete this schedule"))).hasCount(0);
    switchUser("viewer", "describe:*", "schedule/c1/monthly");
    assertThat(console.property("Content")).hasText("You are not permitted to see it.");
    console.link("Schedules").click();
    assertThat(console.rows("Schedules")).hasCount(1);
    assertThat(console.button("Create a schedule")).hasCount(0);
  }

  private static void switchUser(String name, String permission, String view) throws Exception {
    console.click("Sign out");
    signIn(createToken(name, permission));
    assertThat(console.page().locator("header strong")).hasText(name);
    console.open(view);
  }

  private static void createWebhook(String name, String topic) {
    console.open("webhooks");
    console.click("Create a webhook");
    console.field("Name").fill(name);
    console.field("Endpoint URL").fill("https://127.0.0.1:1");
    console.field("Topics").fill(topic);
    console.click("Create");
    assertThat(console.button("Send a test")).isVisible();
  }

  @Test
  void copiedCommandsForFirstEventUseTheTokenWithoutShowingIt() throws Exception {
    console.open("access");
    // Other tests have created topics.
    console
        .page()
        .route(
            "**/topic?*",
            route -> route.fulfill(new Route.FulfillOptions().setBody("{\"topics\":[]}")));
    console.link("Overview").click();
    String script =
        Stream.of("Set your token", "Create a topic", "Publish an event", "Read it")
            .map(console::copyCommand)
            .collect(Collectors.joining("\n"));
    String html = console.page().content();
    console.checkAppearance("first-screen-with-token");
    console.page().unroute("**/topic?*");

    assertThat(console.runInShell(script).lines().toList().getLast())
        .contains("\"value\":{\"text\":\"Hello\"}");
    assertThat(html).doesNotContain(adminToken);
  }

  @Test
  void tokenIsKeptOnlyInMemory() {
    assertThat(console.page().evaluate("document.cookie + JSON.stringify({...localStorage})"))
        .isEqualTo("{}");
    assertThat(console.page().url()).doesNotContain("ottla_");

    console.page().reload();

    assertThat(console.field("Token")).isVisible();
    assertThat(console.page().evaluate("Object.values({...sessionStorage}).join()"))
        .isNotNull()
        .asString()
        .doesNotContain("ottla_");
  }

  @Test
  void producePermissionEnablesPublishForm() throws Exception {
    String writerToken = createToken("writer", "produce:orders");
    console.link("Topics").first().click();
    console.click("Create a topic");
    console.field("Name").fill("orders");
    console.click("Create");
    assertThat(console.button("Publish")).isVisible();
    console.click("Sign out");
    signIn(writerToken);
    console.open("topic/c1/orders/produce");

    console.click("Publish");

    assertThat(console.text("Committed: 1 event")).isVisible();
    assertThat(console.link("Settings")).isVisible();
  }

  private static void createTopic(String name) {
    console.open("topics");
    console.click("Create a topic");
    console.field("Name").fill(name);
    console.click("Create");
    assertThat(console.button("Publish")).isVisible();
  }

  /** Opens each page of the menu, none of which may show an error. */
  private static void assertNoPageFails() {
    for (String section :
        List.of(
            "Overview",
            "Cluster",
            "Topics",
            "Groups",
            "Queues",
            "Schedules",
            "Webhooks",
            "Schemas",
            "Backups",
            "Access")) {
      Locator link = console.field("Main navigation").getByText(section);
      link.click();
      assertThat(link).hasAttribute("aria-current", "page");
      assertThat(console.page().locator(".loading")).hasCount(0);
      assertThat(console.page().locator(".notice.error").allTextContents()).as(section).isEmpty();
    }
  }

  @Test
  void readGrantLeadsToItsTopicWithoutErrors() throws Exception {
    createTopic("visible");
    console.click("Publish");
    createTopic("hidden");

    switchUser("reader", "read:visible", "");

    assertNoPageFails();
    console.open("");
    assertThat(console.link("visible")).isVisible();
    console.checkAppearance("overview-narrow-token");
    console.open("topics");
    assertThat(console.rows("Your topics")).hasCount(1);
    console.link("visible").click();
    assertThat(console.rows("Events, newest first")).hasCount(1);
    assertThat(console.page().getByRole(AriaRole.ALERT)).hasCount(0);
  }

  @Test
  void emptyListDoesNotClaimThatNothingExists() throws Exception {
    switchUser("onlooker", "read:orders", "queues");

    for (String list : List.of("queues", "webhooks", "schedules")) {
      console.open(list);
      assertThat(console.text("No " + list + " are visible to you.")).isVisible();
    }
    console.checkAppearance("list-narrow-token");
  }

  @Test
  void topicOffersWhatTheServerAllowsInIt() throws Exception {
    createTopic("mine-1");
    createTopic("theirs");

    switchUser("tenant", "describe:* produce:c*/mine-* erase:c1/theirs", "topic/c1/mine-1");

    assertThat(console.link("Publish")).isVisible();
    assertThat(console.link("Erasures")).hasCount(0);
    console.open("topic/c1/theirs");
    assertThat(console.link("Erasures")).isVisible();
    assertThat(console.link("Publish")).hasCount(0);
  }

  @Test
  void narrowGrantsLeadToTheirQueuesAndWebhooks() throws Exception {
    createTopic("tasks");
    switchUser("team", "consume:tasks@team-* webhook:tasks@hook-*", "queues");
    console.click("Create a queue");
    console.field("Name").fill("team-a");
    console.field("Topics").fill("tasks");
    console.click("Create");
    assertThat(console.text("Nothing is waiting for its first attempt.")).isVisible();
    assertThat(console.page().getByRole(AriaRole.ALERT)).hasCount(0);
    createWebhook("hook-a", "tasks");
    assertThat(console.text("No attempts in the log")).isVisible();
    assertThat(console.page().getByRole(AriaRole.ALERT)).hasCount(0);

    assertNoPageFails();

    console.open("queues");
    assertThat(console.rows("Queues")).containsText("team-a");
    console.open("webhooks");
    assertThat(console.rows("Webhooks")).containsText("hook-a");
  }

  @Test
  void lastAdministratorIsWarnedBeforeRevokingTheirToken() {
    console.open("access");

    console.click("Revoke boss");

    assertThat(console.plan()).containsText("admin");
    console.click("Close");
  }

  @Test
  void grantsMayBeSeparatedByCommas() {
    console.open("access");
    console.click("Create a token");
    console.field("Name").fill("commas");

    console.field("Grants").fill("produce:a, consume:b");
    console.click("Create");

    assertThat(console.button("Copy the token")).isVisible();
    console.click("Close");
    assertThat(console.rows("Tokens").filter(withText("commas"))).not().containsText(",,");
  }

  @Test
  void tokenInCurlyQuotesIsNotBlamedOnTheServer() {
    console.click("Sign out");

    console.field("Token").fill("“" + adminToken + "”");

    assertThat(console.page().getByRole(AriaRole.ALERT)).containsText("without quotes");
  }
}
