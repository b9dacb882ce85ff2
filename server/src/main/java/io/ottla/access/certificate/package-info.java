/** Certificates: their files, and an authority of one's own for trying out and among machines. */
@NullMarked
package io.ottla.access.certificate;

import org.jspecify.annotations.NullMarked;
