package io.ottla.browser;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests what the console says about a cluster's backup. */
class BackupNoticeIT {
  @RegisterExtension
  static final ConsoleExtension console =
      ConsoleExtension.of(
          () -> ConsoleServer.start(List.of(), "--bucket", "bucket", "--backup-interval", "1s"));

  @Test
  void warnsWhileTheBucketIsUnavailable() throws IOException, InterruptedException {
    console.page().navigate("about:blank"); // The overview's polls fail while a cluster starts.
    console.post("/backup/init", "{}", 200);
    console.post("/cluster", "{'name':'c1'}", 201);
    console.post("/cluster/c1/backup", "{}", 200);
    console.open("cluster/c1");
    assertThat(console.text("can be restored from the bucket, whose newest restore point"))
        .isVisible();

    Path bucket = console.server().directory().resolve("bucket");
    Path unmounted = Files.move(bucket, bucket.resolveSibling("unmounted"));
    console.createTopic("orders");
    console.open("");

    assertThat(console.page().locator("h1")).hasText("Overview");
    assertThat(console.text("The backup of cluster c1 is failing")).isVisible();
    assertThat(console.axe().analyze().getViolations()).isEmpty();

    Files.move(unmounted, bucket);

    assertThat(console.text("can be restored from the bucket")).isVisible();
    assertThat(console.text("The backup of cluster c1")).isHidden();
  }
}
