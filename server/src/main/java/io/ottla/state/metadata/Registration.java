package io.ottla.state.metadata;

import io.ottla.security.authorization.Owner;

/** A registered producer or consumer. Immutable. */
interface Registration {
  long id();

  Owner owner();
}
