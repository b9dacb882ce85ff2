package io.ottla.security.authentication;

import java.util.Locale;

/** The method by which a principal was authenticated. */
public enum Authentication {
  /** Authentication is disabled, so the client is anonymous. */
  NONE,
  /** An API token issued by this server. */
  TOKEN,
  /** A JSON Web Token issued by an identity provider. */
  PROVIDER,
  /** A TLS client certificate. */
  CERTIFICATE;

  /** Returns the lowercase name that is used in HTTP responses. */
  public String text() {
    return name().toLowerCase(Locale.ROOT);
  }
}
