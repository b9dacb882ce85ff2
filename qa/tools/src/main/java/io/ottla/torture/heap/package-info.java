/** Out-of-memory fault injection: a Java agent that fills the server's heap on demand. */
@NullMarked
package io.ottla.torture.heap;

import org.jspecify.annotations.NullMarked;
