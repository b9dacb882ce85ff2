package io.ottla.platform.result;

/** What a request allows a change to do. {@link Preflight#require} enforces it. Immutable. */
public sealed interface Consent {
  Consent DEFAULT = new Default();
  Consent FORCE = new Force();
  Consent DRY_RUN = new DryRun();

  /** Allows whatever needs no force. */
  record Default() implements Consent {}

  /** Allows anything. Nothing is counted, so no outage can prevent the change. */
  record Force() implements Consent {}

  /** Allows what an earlier plan has shown, given its {@link Plan#confirmation}. */
  record Confirmed(String confirmation) implements Consent {}

  /** Allows nothing, so that the request ends with its plan where a real one would take effect. */
  record DryRun() implements Consent {}
}
