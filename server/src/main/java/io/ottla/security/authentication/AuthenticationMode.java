package io.ottla.security.authentication;

/** Whether a server's clients must authenticate. */
public enum AuthenticationMode {
  REQUIRED,
  /** None is configured, which may be an oversight. */
  NOT_CONFIGURED,
  /** The operator has given it up, also for data that has had it. */
  DISABLED
}
