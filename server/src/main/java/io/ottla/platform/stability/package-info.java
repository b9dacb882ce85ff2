/** The stability levels of settings and metrics. Any package and any thread may use them. */
@NullMarked
package io.ottla.platform.stability;

import org.jspecify.annotations.NullMarked;
