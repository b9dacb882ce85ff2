package io.ottla.security.authentication;

import java.util.Locale;

/** The way in which a caller is known. */
public enum Authentication {
  /** The server asks for nothing, so the caller may be anybody. */
  NONE,
  /** One of the server's own tokens. */
  TOKEN,
  /** The token of an identity provider. */
  PROVIDER,
  /** The certificate of the caller's connection. */
  CERTIFICATE;

  /** The name of this way in answers. */
  public String text() {
    return name().toLowerCase(Locale.ROOT);
  }
}
