package io.ottla.service.fetch.reader;

/**
 * What a response reports about its filter. Immutable.
 *
 * @param errors the number of events on which the requested filter could not be evaluated
 * @param limitReached whether the scan stopped early, so that there may be further matches even if
 *     the response is empty. A bounded read of all partitions has stopped early unless it is
 *     complete
 */
public record ScanSummary(long errors, boolean limitReached) {}
