/**
 * A tour of a running server. It publishes real data, reads it back, crashes a broker on the way,
 * and checks everything that it shows. It is a client like any other and shares no code with the
 * server.
 */
@NullMarked
package io.ottla.demo;

import org.jspecify.annotations.NullMarked;
