/**
 * Authentication and authorization, independent of the wire protocol: tokens, SCRAM, OpenID
 * Connect, certificates, permissions and the audit log. Used by the listeners, the services and the
 * CLI.
 */
@NullMarked
package io.ottla.security;

import org.jspecify.annotations.NullMarked;
