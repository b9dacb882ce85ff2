package io.ottla.service.admin.backup;

import io.ottla.cluster.runtime.RestoreTracker.Progress;
import io.ottla.state.metadata.RestoreRecord;
import java.util.Optional;

/**
 * The progress or outcome of a restore. Immutable.
 *
 * @param progress empty once it has ended
 */
public record RestoreStatus(RestoreRecord record, Optional<Progress> progress) {}
