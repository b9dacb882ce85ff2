/**
 * The program that attacks a server and checks that nothing acknowledged is lost, doubled, moved or
 * changed. It starts the server itself, and knows it only by HTTP, processes and files. The main
 * thread attacks; the clients have threads of their own.
 */
@NullMarked
package io.ottla.torture;

import org.jspecify.annotations.NullMarked;
