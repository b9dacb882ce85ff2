package io.ottla.broker.produce;

import io.ottla.broker.answer.Answer;
import io.ottla.broker.answer.Refusal;
import io.ottla.broker.append.Event;
import io.ottla.broker.append.Share;
import io.ottla.broker.produce.ProduceResult.EventResult;
import io.ottla.broker.sequence.ProducerClaim;
import io.ottla.broker.sequence.SequenceProgress;
import io.ottla.broker.store.Outcome;
import io.ottla.broker.store.Outcome.Appended;
import io.ottla.broker.store.Outcome.Known;
import io.ottla.broker.store.Outcome.Unknown;
import io.ottla.log.batch.RecordBatch;
import io.ottla.metadata.Topic;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Turns the outcomes of a request's shares into results of its events. A retry gets the same answer
 * as the first attempt. Used once.
 *
 * @param timestampMs the time of events that have none of their own
 */
record EventResults(
    Topic topic,
    Shares shares,
    List<Share> sent,
    List<@Nullable Outcome> outcomes,
    AppendRefusals refusals,
    long timestampMs) {

  Answer<ProduceResult> answer() {
    boolean someAppended = false;
    int failed = -1;
    for (int k = 0; k < outcomes.size(); k++) {
      Outcome outcome = outcomes.get(k);
      if (isAppended(k)) {
        someAppended = true;
      } else if (outcome != null
          && (failed < 0 || outcome instanceof Unknown || isAppendedApart(k))) {
        failed = k;
      }
    }
    return someAppended
        ? Answer.ok(new ProduceResult(topic.name(), eventResults()))
        : Answer.refused(refusal(failed));
  }

  /** Returns whether this request or an earlier attempt appended the share without gaps. */
  private boolean isAppended(int k) {
    return switch (outcomes.get(k)) {
      case Appended appended -> true;
      case Known(SequenceProgress progress) -> has(k, progress) && isWithoutGaps(progress);
      case null, default -> false;
    };
  }

  /**
   * Returns whether the share is in its partition with other events between its own. The share was
   * then sent as a stream, and the offset of each single event is unknown.
   */
  private boolean isAppendedApart(int k) {
    return outcomes.get(k) instanceof Known(SequenceProgress progress)
        && has(k, progress)
        && !isWithoutGaps(progress);
  }

  private boolean has(int k, SequenceProgress progress) {
    return sent.get(k).claim().orElseThrow() instanceof ProducerClaim claim
        && progress.mark().equals(claim.after());
  }

  private static boolean isWithoutGaps(SequenceProgress progress) {
    return progress.lastOffset() - progress.firstOffset() + 1 == progress.count();
  }

  private List<EventResult> eventResults() {
    long[] nextOffset = new long[topic.partitions()];
    long[] timestamp = new long[topic.partitions()];
    boolean[] isStamped = new boolean[topic.partitions()];
    EventResult[] failure = new EventResult[topic.partitions()];
    for (int k = 0; k < outcomes.size(); k++) {
      int partition = shares.partitions()[k];
      if (!isAppended(k)) {
        failure[partition] = new EventResult.Failed(partition, refusal(k));
      } else if (outcomes.get(k) instanceof Appended(long baseOffset, long appendTimeMs)) {
        nextOffset[partition] = baseOffset;
        isStamped[partition] = appendTimeMs != RecordBatch.OWN_TIMES;
        timestamp[partition] = isStamped[partition] ? appendTimeMs : timestampMs;
      } else if (outcomes.get(k) instanceof Known(SequenceProgress progress)) {
        nextOffset[partition] = progress.firstOffset();
        timestamp[partition] = progress.timestampMs();
        isStamped[partition] = topic.config().stamped();
      }
    }
    List<Event> events = shares.events();
    List<EventResult> results = new ArrayList<>(events.size());
    for (int i = 0; i < events.size(); i++) {
      int partition = shares.partitionOf()[i];
      long own = events.get(i).timestampMs();
      results.add(
          failure[partition] != null
              ? failure[partition]
              : new EventResult.Committed(
                  partition,
                  nextOffset[partition]++,
                  isStamped[partition] || own == Event.NO_TIMESTAMP ? timestamp[partition] : own));
    }
    return results;
  }

  private Refusal refusal(int k) {
    int partition = shares.partitions()[k];
    return isAppendedApart(k)
        ? refusals.appendedAsStream(partition)
        : refusals.of(outcomes.get(k), partition);
  }
}
