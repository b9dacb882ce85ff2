/**
 * TLS certificates: loading and reloading PEM files, and a private certificate authority for
 * evaluation and for connections between nodes.
 */
@NullMarked
package io.ottla.security.tls;

import org.jspecify.annotations.NullMarked;
