/** A step of this module's build. The server does not use it. */
@NullMarked
package io.ottla.ratis;

import org.jspecify.annotations.NullMarked;
