package io.ottla.http.cluster;

import io.ottla.broker.administer.ClusterDescription.BrokerDescription;
import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.reply.Reply;
import io.ottla.http.request.Request;

/** Reads the id of the broker that a path names, and writes the answer about that broker. */
final class BrokerId {
  private static final int MAX_DIGITS = 9;

  /** The answer about a broker that was started or stopped. */
  private record Changed(int id, String state) {}

  private BrokerId() {}

  static int of(Request request) throws InvalidJsonException {
    String text = request.pathParameter(1);
    boolean number =
        !text.isEmpty()
            && text.length() <= MAX_DIGITS
            && text.chars().allMatch(c -> c >= '0' && c <= '9');
    if (!number) {
      throw InvalidJsonException.field("id", "A broker's \"id\" is a number from 1.");
    }
    return Integer.parseInt(text);
  }

  static Reply reply(BrokerDescription broker) {
    return Reply.json(200, new Changed(broker.id(), BrokerJson.state(broker)));
  }
}
