package io.ottla.cluster.serving.dispatch;

import io.ottla.state.datagroup.DataCommand;
import io.ottla.state.queue.QueueCommand;
import io.ottla.state.queue.QueueCommand.AckAndTake;
import io.ottla.state.queue.QueueTable.QueueKey;
import io.ottla.state.queue.Scan;
import io.ottla.storage.record.RecordBatch;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * An estimate of how the commands of a proposal will change the number of due jobs. Too high a
 * count costs an empty take, and too low a count another proposal. Confined to one thread.
 *
 * @param added the jobs that scans have found, by queue. Appended events have the key of their
 *     partition, whose source id is 0
 * @param taken the number of jobs that the proposal's own takes ask for
 */
record NewJobs(Map<QueueKey, Long> added, Map<QueueKey, Long> taken) {
  static NewJobs of(List<DataCommand> commands) {
    var jobs = new NewJobs(new HashMap<>(), new HashMap<>());
    try {
      for (DataCommand command : commands) {
        if (command instanceof DataCommand.Append append) {
          jobs.count(append);
        } else if (command instanceof DataCommand.OfQueue ofQueue) {
          jobs.count(ofQueue);
        }
      }
    } catch (IOException e) {
      // The state machine handles a malformed command.
    }
    return jobs;
  }

  private void count(DataCommand.Append append) throws IOException {
    RecordBatch batch = RecordBatch.wrap(append.batch().duplicate());
    if (append.delays().isEmpty() && !batch.isTransactional()) {
      var key = new QueueKey(append.topicId(), append.partition(), 0);
      added.merge(key, (long) batch.recordCount(), Long::sum);
    }
  }

  private void count(DataCommand.OfQueue ofQueue) throws IOException {
    var key = new QueueKey(ofQueue.topicId(), ofQueue.partition(), ofQueue.sourceId());
    QueueCommand command = QueueCommand.read(ofQueue.payload());
    if (command instanceof AckAndTake take) {
      taken.merge(key, (long) take.maxEvents(), Long::sum);
    } else if (command instanceof Scan scan) {
      for (Scan.QueueMatches queue : scan.queues()) {
        long due = queue.matches().stream().filter(match -> match.dueMs() == 0).count();
        if (due > 0) {
          added.merge(key.withSource(queue.sourceId()), due, Long::sum);
        }
      }
    }
  }
}
