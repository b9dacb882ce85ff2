/**
 * SCRAM (RFC 5802): callers prove that they know a secret and do not send it. The server keeps a
 * verifier, from which nobody can compute the secret.
 */
@NullMarked
package io.ottla.security.scram;

import org.jspecify.annotations.NullMarked;
