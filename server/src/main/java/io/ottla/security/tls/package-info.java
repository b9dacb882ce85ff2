/** Certificates: their files, and an authority of one's own for trying out and among machines. */
@NullMarked
package io.ottla.security.tls;

import org.jspecify.annotations.NullMarked;
