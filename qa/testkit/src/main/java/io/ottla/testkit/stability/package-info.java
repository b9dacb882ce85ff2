/**
 * Lists what is stable in Ottla's interfaces, and compares it with the latest release. Tests call
 * it, on one thread.
 */
@NullMarked
package io.ottla.testkit.stability;

import org.jspecify.annotations.NullMarked;
