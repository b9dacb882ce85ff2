/**
 * Authentication with JSON Web Tokens (RFC 7519) that are signed by an OpenID Connect identity
 * provider.
 */
@NullMarked
package io.ottla.security.oidc;

import org.jspecify.annotations.NullMarked;
