/** Live tail. It resumes without gaps after a pause or a lost connection, and counts any missing offsets. */

import { EventList, FilterErrors } from './event-list.js';
import { follow, isPermanent } from './follow.js';
import { number, pluralize } from './format.js';
import { h, useEffect, useRef, useState } from './preact.js';
import { ErrorNotice, Notice } from './ui.js';

/** The maximum number of events displayed. */
const MAX_EVENTS = 300;

/** Buffers received events between renders. */
class TailBuffer {
  constructor() {
    /** The events since the tail was last at the end of the topic, newest first. */
    this.arriving = [];
    this.earlier = [];
    this.count = 0;
    this.missing = 0;
    this.next = new Map();
    this.position = null;
  }

  /** Adds events, and counts the offset gaps within each partition. */
  add(events, position, isAtEnd) {
    for (const event of events) {
      const expected = this.next.get(event.partition) ?? event.offset;
      this.missing += Math.max(0, event.offset - expected);
      this.next.set(event.partition, event.offset + 1);
    }
    this.count += events.length;
    this.position = position;
    // A backlog arrives partition by partition. Sorting all events instead would hide a new one that has an old timestamp.
    this.arriving = [...this.arriving, ...events].sort((a, b) => b.timestamp - a.timestamp || b.offset - a.offset).slice(0, MAX_EVENTS);
    if (isAtEnd) {
      this.earlier = this.newest();
      this.arriving = [];
    }
  }

  newest() {
    return [...this.arriving, ...this.earlier].slice(0, MAX_EVENTS);
  }
}

/**
 * Follows a topic, or one partition of it.
 *
 * @param {{cluster: string, topic: string, partition: string, filter: string}} properties `partition` and `filter` may be empty
 */
export function Tail({ cluster, topic, partition, filter }) {
  const received = useRef(new TailBuffer());
  const polls = useRef(new AbortController());
  const [isPaused, setPaused] = useState(false);
  const [isConnected, setConnected] = useState(false);
  const [problem, setProblem] = useState(null);
  const [skipped, setSkipped] = useState([]);
  const [filterErrors, setFilterErrors] = useState(0);
  const [, rerender] = useState(0);

  useEffect(() => {
    if (isPaused) {
      return undefined;
    }
    const abortController = new AbortController();
    polls.current = abortController;
    let frame = 0;
    const listener = {
      onResponse: (response, position, isAtEnd) => {
        received.current.add(response.events, position, isAtEnd);
        setProblem(null);
        setConnected(true);
        setFilterErrors((before) => before + (response.filter_errors ?? 0));
        if (response.skipped) {
          setSkipped((before) => [...before, ...response.skipped].slice(-20));
        }
        if (response.events.length > 0) {
          frame ||= requestAnimationFrame(() => {
            frame = 0;
            rerender((count) => count + 1);
          });
        }
      },
      onError: (error) => {
        setProblem(error);
        setConnected(false);
      },
    };
    follow({ cluster, topic, partition, filter, position: received.current.position }, listener, abortController.signal);
    return () => {
      abortController.abort();
      cancelAnimationFrame(frame);
      setConnected(false);
    };
  }, [isPaused]);

  const pause = () => {
    polls.current.abort(); // abort now, without waiting for the effect cleanup
    setPaused(!isPaused);
  };
  const { count, missing } = received.current;
  const events = received.current.newest();
  const hasEnded = isPermanent(problem);
  return [
    h(
      'p',
      { class: 'progress', role: 'status' },
      h('span', { class: isConnected ? 'dot live' : 'dot', 'aria-hidden': true }),
      hasEnded ? 'Stopped. ' : isPaused ? 'Paused. ' : isConnected ? 'Live. ' : 'Connecting… ',
      filter
        ? `${pluralize(count, 'matching event')} received.`
        : `${pluralize(count, 'event')} received, ${missing === 0 ? 'none missing' : `${pluralize(missing, 'offset')} without an event`}.`,
      count > events.length && ` Only the newest ${number(events.length)} are shown.`,
      !hasEnded && h('button', { type: 'button', onClick: pause }, isPaused ? 'Resume' : 'Pause'),
    ),
    h(ErrorNotice, { problem }),
    skipped.map((range) =>
      h(
        Notice,
        { tone: 'warning', key: `${range.partition}-${range.from}` },
        `Partition ${range.partition}: the offsets ${range.from} to ${range.to} were deleted before they were read.`,
      ),
    ),
    h(FilterErrors, { count: filterErrors }),
    h(EventList, { events, label: 'New events' }),
    count === 0 && !problem && h('p', { class: 'empty' }, 'Waiting for new events.'),
  ];
}
