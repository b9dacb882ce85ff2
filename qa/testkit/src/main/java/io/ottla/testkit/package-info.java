/**
 * Support code for tests and fault injection: fake servers, golden files, seeds and a browser
 * driver. It has no code in common with the server, so its users observe the server as any client
 * would.
 */
@NullMarked
package io.ottla.testkit;

import org.jspecify.annotations.NullMarked;
