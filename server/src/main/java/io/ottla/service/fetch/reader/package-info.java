/**
 * Reads and decodes records from partitions. Decoded batches are cached and shared between readers,
 * and records are collected into responses of bounded size. Used by {@code fetch}, {@code poll} and
 * {@code stream}, on the calling thread.
 *
 * <p>A response retains only records for which it has reserved memory. If it has some records of a
 * part, it reserves the rest of that part too, or copies its own. A reader that waits for response
 * memory drops its batch first. One that decodes values with schemas reserves its batch. A read
 * buffer of more than 32 KiB is reserved too, except for filtered reads, searches, job listings and
 * resends, which have permits.
 *
 * <p>No event is too large to be read. A response always has at least one event. For that event, it
 * is charged at most three quarters of its owner's part, so an owner holds one such event at a
 * time. The rest uses the headroom. To bound it, a key, a {@code value_text} or the values of an
 * event's headers are returned in base64 if escapes would add more than 512 KiB, and the names of
 * headers are limited.
 *
 * <p>Batches are decoded one at a time until the response is full, because a stream chunk may need
 * only a tenth of a read of compressed batches. Decompression dominates a read by key, so {@code
 * CandidateRecords} stops inflating a gzip batch after its last candidate.
 */
@NullMarked
package io.ottla.service.fetch.reader;

import org.jspecify.annotations.NullMarked;
