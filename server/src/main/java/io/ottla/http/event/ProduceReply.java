package io.ottla.http.event;

import io.ottla.broker.produce.ProduceResult;
import io.ottla.broker.produce.ProduceResult.EventResult;
import io.ottla.http.form.EventJson;
import io.ottla.http.form.PartitionsJson;
import io.ottla.http.json.JsonBuffer;
import io.ottla.http.problem.Problem;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.reply.Reply;

/** Makes the answers to requests that append one event or a batch. */
final class ProduceReply {
  private static final int SINGLE_ANSWER_BYTES = 128;
  private static final int BYTES_PER_EVENT = 36;

  private ProduceReply() {}

  /** Returns the answer to one event. If the event was refused, throws its problem. */
  static Reply toSingle(ProduceResult result) throws ProblemException {
    return switch (result.events().getFirst()) {
      case EventResult.Committed committed -> {
        JsonBuffer out = new JsonBuffer(SINGLE_ANSWER_BYTES);
        EventJson.writeCommitted(out, result.topic(), committed);
        yield Reply.json(201, out);
      }
      case EventResult.Failed failed -> throw new ProblemException(Problem.of(failed.refusal()));
    };
  }

  /** Returns an answer with the outcome of each event of a batch. */
  static Reply toEvents(ProduceResult result) {
    JsonBuffer out = new JsonBuffer(SINGLE_ANSWER_BYTES + BYTES_PER_EVENT * result.events().size());
    EventJson.writeBatchResult(out, result);
    return Reply.json(status(result), out);
  }

  /** Returns an answer with the outcome of the events of each partition. */
  static Reply toPartitions(ProduceResult result) {
    JsonBuffer out = new JsonBuffer(SINGLE_ANSWER_BYTES);
    PartitionsJson.write(out, result);
    return Reply.json(status(result), out);
  }

  private static int status(ProduceResult result) {
    return result.allCommitted() ? 201 : 207;
  }
}
