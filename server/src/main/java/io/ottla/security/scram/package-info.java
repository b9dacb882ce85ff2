/**
 * SCRAM authentication (RFC 5802), in which a client proves knowledge of a secret without sending
 * it. The server stores only a verifier, from which the secret cannot be derived.
 */
@NullMarked
package io.ottla.security.scram;

import org.jspecify.annotations.NullMarked;
