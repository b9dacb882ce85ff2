/** TLS: the certificates of this server and of its clients, and their handshakes. */
@NullMarked
package io.ottla.http.security.tls;

import org.jspecify.annotations.NullMarked;
