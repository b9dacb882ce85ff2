/** Callers: who they are, how they show it, and what becomes of those who fail to. */
@NullMarked
package io.ottla.security.authentication;

import org.jspecify.annotations.NullMarked;
