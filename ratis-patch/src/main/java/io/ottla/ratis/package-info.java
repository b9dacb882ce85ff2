/** The interfaces through which the replaced Ratis classes call the server. */
@NullMarked
package io.ottla.ratis;

import org.jspecify.annotations.NullMarked;
