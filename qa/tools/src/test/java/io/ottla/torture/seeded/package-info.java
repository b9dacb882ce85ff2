/**
 * Mutation tests for the torture checker: a server is started with one seeded bug, which the
 * checker must detect. A Java agent modifies the server's classes at load time, so production code
 * contains none of the bugs.
 */
package io.ottla.torture.seeded;
