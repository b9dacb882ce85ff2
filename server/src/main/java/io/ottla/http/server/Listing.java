package io.ottla.http.server;

import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.reply.Reply;
import io.ottla.http.reply.SlowClients;
import io.ottla.http.request.Request;
import io.ottla.http.request.RequestHandler;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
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
  private final Semaphore turns;

  private Listing(RequestHandler handler, Semaphore turns) {
    this.handler = handler;
    this.turns = turns;
  }

  /** The turns of all listings, by the paths of their routes. All callers share them. */
  static final class Turns {
    private final Map<String, Semaphore> ofPath = new ConcurrentHashMap<>();

    /** Returns a handler that waits for a turn of the route with this path. */
    Listing listing(String path, RequestHandler handler) {
      return new Listing(
          handler, ofPath.computeIfAbsent(path, _ -> new Semaphore(AT_A_TIME, true)));
    }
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
