/**
 * The use cases of Ottla, one class each, and the services that they build on. {@link
 * io.ottla.service.Services} lists the use cases that {@code http} calls. ARCHITECTURE.md describes
 * the job of each package.
 */
@NullMarked
package io.ottla.service;

import org.jspecify.annotations.NullMarked;
