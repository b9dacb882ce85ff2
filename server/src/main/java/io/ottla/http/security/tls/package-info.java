/**
 * TLS support for the HTTP listener: socket configuration, handshake timeouts and detection of
 * plaintext clients.
 */
@NullMarked
package io.ottla.http.security.tls;

import org.jspecify.annotations.NullMarked;
