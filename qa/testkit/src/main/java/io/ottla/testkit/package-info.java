/**
 * The package holds the tools that tests, the demo and the load runners share: server processes, a
 * fake server, a plain client, a browser and readers of streams. It shares no code with the server,
 * so that its users see what any client sees.
 */
@NullMarked
package io.ottla.testkit;

import org.jspecify.annotations.NullMarked;
