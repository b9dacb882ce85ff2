package io.ottla.http.request;

import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.reply.Reply;
import io.ottla.http.reply.SlowClients;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * Limits answers that are large, or whose size grows with the server's data. Few of them are made
 * at a time. Each has its memory before the next is begun, so that waiting requests hold nothing.
 * Thread-safe.
 */
final class Listing implements RequestHandler {
  private static final int AT_A_TIME = 2;
  private static final Duration PATIENCE = Duration.ofSeconds(30);

  private final RequestHandler handler;
  private final Semaphore turns = new Semaphore(AT_A_TIME, true);

  Listing(RequestHandler handler) {
    this.handler = handler;
  }

  @Override
  public Reply handle(Request request)
      throws InvalidJsonException, ProblemException, InterruptedException {
    if (!turns.tryAcquire(PATIENCE.toMillis(), TimeUnit.MILLISECONDS)) {
      throw ProblemException.overloaded();
    }
    try {
      Reply reply = handler.handle(request);
      boolean isHeld =
          !(reply instanceof Reply.Whole whole)
              || request
                  .memory()
                  .answer()
                  .take(whole.body().array().length, SlowClients.ROOM_PATIENCE);
      if (!isHeld) {
        throw ProblemException.overloaded();
      }
      return reply;
    } finally {
      turns.release();
    }
  }
}
