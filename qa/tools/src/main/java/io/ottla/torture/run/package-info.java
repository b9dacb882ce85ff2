/**
 * Infrastructure common to all fault scenarios: the run and its seed, its working directory, and
 * the server process. Called from the fault injection thread.
 */
@NullMarked
package io.ottla.torture.run;

import org.jspecify.annotations.NullMarked;
