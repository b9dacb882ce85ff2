package io.ottla.http.server;

import io.ottla.access.right.Rights;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/**
 * The routes of all callers. They are the same for everybody, but each caller's handlers work with
 * the caller's own rights. Thread-safe.
 */
final class CallerRoutes {
  /** The number of tables that are kept; callers with equal rights share one. */
  private static final int MAX_TABLES = 500;

  private final RouteTable all;
  private final Function<Rights, RouteTable> ofRights;
  private final Map<Rights, RouteTable> tables = new ConcurrentHashMap<>();

  /**
   * Creates the routes.
   *
   * @param ofRights makes the table for these rights; it has the same routes for all of them
   */
  CallerRoutes(Function<Rights, RouteTable> ofRights) {
    this.ofRights = ofRights;
    this.all = ofRights.apply(Rights.ALL);
  }

  /** The routes, with handlers that may do everything. */
  RouteTable all() {
    return all;
  }

  /** Returns the routes with handlers that have these rights. */
  RouteTable with(Rights rights) {
    if (rights.equals(Rights.ALL)) {
      return all;
    }
    if (tables.size() >= MAX_TABLES) {
      tables.clear();
    }
    return tables.computeIfAbsent(rights, ofRights);
  }
}
