/**
 * Authenticates HTTP requests, and enforces the limits per principal and per client address. The
 * subpackage {@code tls} handles certificates and handshakes.
 */
@NullMarked
package io.ottla.http.security;

import org.jspecify.annotations.NullMarked;
