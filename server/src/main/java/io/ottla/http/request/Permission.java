package io.ottla.http.request;

import io.ottla.access.right.Action;
import io.ottla.access.right.Rights;

/** What a caller needs to use a route at all. The use case checks the names of the request. */
public sealed interface Permission {

  /** Nothing: anybody may use the route, also without credentials. */
  record None() implements Permission {}

  /** Credentials that count. The caller may have no rights at all. */
  record Known() implements Permission {}

  /** The right to an action on anything. */
  record Some(Action action) implements Permission {}

  /** The right to an action on everything, as the answer is about everything. */
  record All(Action action) implements Permission {}

  /** The text of this permission, for messages. */
  default String text() {
    return switch (this) {
      case None _ -> "nothing";
      case Known _ -> "valid credentials";
      case Some(Action action) -> action.text();
      case All(Action action) -> action.text() + " everything";
    };
  }

  /** Returns whether these rights are enough. */
  default boolean isIn(Rights rights) {
    return switch (this) {
      case None _, Known _ -> true;
      case Some(Action action) -> rights.allow(action);
      case All(Action action) -> rights.allowEverywhere(action);
    };
  }
}
