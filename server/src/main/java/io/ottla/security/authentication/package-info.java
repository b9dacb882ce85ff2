/**
 * Client authentication: principals and their credentials, per-principal quotas, and throttling of
 * failed attempts.
 */
@NullMarked
package io.ottla.security.authentication;

import org.jspecify.annotations.NullMarked;
