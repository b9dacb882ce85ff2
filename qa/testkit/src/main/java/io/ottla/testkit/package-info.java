/**
 * Support code for tests, the demo and load generators: server processes, a fake server, a minimal
 * HTTP client, a browser driver and stream readers. It has no code in common with the server, so
 * its users observe the server as any client would.
 */
@NullMarked
package io.ottla.testkit;

import org.jspecify.annotations.NullMarked;
