/**
 * Wall-clock fault injection. A Java agent adds an offset, read from a file, to every wall-clock
 * reading in the server's own classes, and can omit a suspension from the guarded clock. The
 * torture process rewrites those classes and writes the file; everything else runs in the server
 * process.
 */
@NullMarked
package io.ottla.torture.clock;

import org.jspecify.annotations.NullMarked;
