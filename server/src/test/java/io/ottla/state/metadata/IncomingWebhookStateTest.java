package io.ottla.state.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.replication.api.TestEntries;
import io.ottla.state.limit.StateKind;
import io.ottla.state.limit.StateLimits;
import io.ottla.state.metadata.IncomingWebhook.Verification;
import io.ottla.testkit.Golden;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class IncomingWebhookStateTest {
  private final MetadataStateMachine metadata = new MetadataStateMachine(_ -> {});

  @BeforeEach
  void initialize() throws IOException {
    apply(new MetadataCommand.InitializeCluster(Fixtures.identity(7, 1)));
  }

  @Test
  void formatsMatchGoldenFile() throws IOException {
    var create = new MetadataCommand.ReplaceIncomingWebhook("w", Optional.empty(), webhook("w", 1));
    apply(create);

    Golden golden = Golden.named("incoming-webhook-metadata");
    golden.add("the entry", MetadataCodec.encode(create));
    golden.add("the state in a checkpoint", metadata.capture().state());
    golden.verify();
    assertThat(create.toString()).doesNotContain("new-secret", "old-secret");
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3})
  void randomReplacementsRespectExpectationsAndTheLimitAcrossCheckpoints(int seed)
      throws IOException {
    Random random = new Random(seed);
    Map<String, IncomingWebhook> model = new TreeMap<>();
    for (int step = 0; step < 100; step++) {
      int limit = random.nextInt(4);
      String name = "w" + random.nextInt(4);
      Optional<IncomingWebhook> expected = webhook(name, random.nextInt(3));
      Optional<IncomingWebhook> replacement = webhook(name, random.nextInt(3));

      apply(
          new MetadataCommand.SetLimits(
              StateLimits.UNLIMITED.with(StateKind.INCOMING_WEBHOOKS, limit)));
      apply(new MetadataCommand.ReplaceIncomingWebhook(name, expected, replacement));
      metadata.restore(Optional.of(metadata.capture().state()));

      if (expected.equals(Optional.ofNullable(model.get(name)))
          && (expected.isPresent() || model.size() < limit)) {
        model.compute(name, (_, _) -> replacement.orElse(null));
      }
      assertThat(metadata.view().incomingWebhooks()).containsExactlyElementsOf(model.values());
    }
  }

  private void apply(MetadataCommand command) throws IOException {
    metadata.apply(
        TestEntries.of(
            metadata.view().appliedIndex() + 1, 1, 1_000, MetadataCodec.encode(command)));
  }

  @Test
  void bodyHashThatWasStoredAsADefaultMergesNoEvents() {
    IncomingWebhook stored = webhook("hook", 1).orElseThrow();

    assertThat(stored.mapping().idFrom()).isEmpty();
    assertThat(stored.mapping().keepHeaders()).containsExactly("x-github-event");
  }

  /** Version 0 stands for no webhook. */
  private static Optional<IncomingWebhook> webhook(String name, int version) {
    return Optional.of(
            new IncomingWebhook(
                new UUID(0, version),
                name,
                "liked",
                Verification.HMAC,
                Optional.of(
                    new IncomingWebhook.SignatureFormat(
                        "x-signature", IncomingWebhook.Encoding.BASE64)),
                new IncomingWebhook.Secrets("new-secret", Optional.of("old-secret"), 5),
                1000,
                new IncomingWebhook.Mapping(
                    Optional.of("body:sha256"), Optional.empty(), List.of("x-github-event")),
                /* isBodyHashChosen= */ false))
        .filter(_ -> version > 0);
  }
}
