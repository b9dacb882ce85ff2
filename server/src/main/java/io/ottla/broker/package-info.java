/**
 * The use cases of Ottla, one class each, and the services that they build on. {@link
 * io.ottla.broker.UseCases} lists the use cases that {@code http} calls. ARCHITECTURE.md describes
 * the job of each package.
 */
@NullMarked
package io.ottla.broker;

import org.jspecify.annotations.NullMarked;
