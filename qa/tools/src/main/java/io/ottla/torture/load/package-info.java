/**
 * The clients that work on a server while it is attacked, and the reader that reads everything at
 * the end. Each client has one request in flight and a virtual thread of its own.
 */
@NullMarked
package io.ottla.torture.load;

import org.jspecify.annotations.NullMarked;
