package io.ottla.torture.combined;

import io.ottla.torture.history.Anomaly;

/** An anomaly that is reported only if it persists until a timeout. Immutable. */
record Violation(Anomaly anomaly, String detail) {}
