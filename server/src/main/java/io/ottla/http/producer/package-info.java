/** The handlers of {@code /producer}. Called on the request's virtual thread. */
@NullMarked
package io.ottla.http.producer;

import org.jspecify.annotations.NullMarked;
