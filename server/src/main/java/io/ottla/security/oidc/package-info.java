/** Identity providers: callers who show a JSON Web Token (RFC 7519) that a provider has signed. */
@NullMarked
package io.ottla.security.oidc;

import org.jspecify.annotations.NullMarked;
