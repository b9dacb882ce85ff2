package io.ottla.state.transaction;

import static io.ottla.state.transaction.TransactionResult.DONE;
import static io.ottla.state.transaction.TransactionResult.DUPLICATE;
import static io.ottla.state.transaction.TransactionResult.FENCED;
import static io.ottla.state.transaction.TransactionResult.NOT_OPEN;
import static io.ottla.state.transaction.TransactionResult.UNKNOWN_ID;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.security.authorization.Owner;
import io.ottla.state.limit.StateLimits;
import io.ottla.state.producer.SequenceDedupToken.ProducerKey;
import io.ottla.state.transaction.TransactionCommand.ApplyStep;
import io.ottla.state.transaction.TransactionStep.AddParticipants;
import io.ottla.state.transaction.TransactionStep.EndTxn;
import io.ottla.state.transaction.TransactionStep.InitProducer;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that EndTxn succeeds only if the transaction has the outcome that it asks for. */
class TransactionTableTest {
  private static final ProducerKey PRODUCER = new ProducerKey(7, (short) 0);

  private final TransactionTable table =
      new TransactionTable(new TransactionUsage(), () -> StateLimits.UNLIMITED);

  @BeforeEach
  void initProducer() {
    assertThat(apply(new InitProducer(Owner.ANONYMOUS, Optional.empty(), 1_000))).isEqualTo(DONE);
  }

  @ParameterizedTest
  @CsvSource({"true,false", "false,false", "true,true", "false,true"})
  void onlyTheSameOutcomeCanBeRepeated(boolean commit, boolean bumpEpoch) {
    begin(PRODUCER);
    assertThat(apply(new EndTxn(PRODUCER, commit, bumpEpoch))).isEqualTo(DONE);

    assertThat(apply(new EndTxn(PRODUCER, !commit, bumpEpoch))).isEqualTo(NOT_OPEN);
    assertThat(apply(new EndTxn(PRODUCER, commit, bumpEpoch))).isEqualTo(DUPLICATE);
  }

  @Test
  void aCommitThatWasForgottenCannotBeAborted() {
    begin(PRODUCER);
    apply(new EndTxn(PRODUCER, true, false));
    table.forgetCommits();

    assertThat(apply(new EndTxn(PRODUCER, false, false))).isEqualTo(NOT_OPEN);
  }

  @Test
  void anotherProducerIdIsUnknownAndAnotherEpochIsFenced() {
    var otherId = new ProducerKey(8, (short) 0);
    var otherEpoch = new ProducerKey(7, (short) 1);

    assertThat(begin(otherId)).isEqualTo(UNKNOWN_ID);
    assertThat(apply(new EndTxn(otherId, false, true))).isEqualTo(UNKNOWN_ID);
    assertThat(begin(otherEpoch)).isEqualTo(FENCED);
    assertThat(apply(new EndTxn(otherEpoch, false, true))).isEqualTo(FENCED);
  }

  private TransactionResult begin(ProducerKey producer) {
    return apply(new AddParticipants(producer, new TreeSet<>(Set.of(1)), true));
  }

  private TransactionResult apply(TransactionStep step) {
    return table.apply(new ApplyStep("t", step, OptionalLong.of(PRODUCER.producerId())), 1);
  }
}
