/** Live tail. It resumes without gaps after a pause or a lost connection, and counts any missing offsets. */

import { EventList, FilterErrors } from './event-list.js';
import { follow } from './follow.js';
import { number } from './format.js';
import { h, useEffect, useRef, useState } from './preact.js';
import { ErrorNotice, Notice } from './ui.js';

/** The maximum number of events displayed. */
const MAX_EVENTS = 300;

/** Buffers received events between renders. */
class TailBuffer {
  constructor() {
    this.events = [];
    this.count = 0;
    this.missing = 0;
    this.next = new Map();
    this.position = null;
  }

  /** Adds events, and counts the offset gaps within each partition. */
  add(events, position) {
    for (const event of events) {
      const expected = this.next.get(event.partition) ?? event.offset;
      this.missing += Math.max(0, event.offset - expected);
      this.next.set(event.partition, event.offset + 1);
    }
    this.count += events.length;
    this.events = [...events.slice(-MAX_EVENTS).reverse(), ...this.events].slice(0, MAX_EVENTS);
    this.position = position;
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
      onResponse: (response, position) => {
        received.current.add(response.events, position);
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
  const { events, count, missing } = received.current;
  return [
    h(
      'p',
      { class: 'progress', role: 'status' },
      h('span', { class: isConnected ? 'dot live' : 'dot', 'aria-hidden': true }),
      isPaused ? 'Paused. ' : isConnected ? 'Live. ' : 'Connecting… ',
      filter
        ? `${number(count)} matching events received.`
        : `${number(count)} events received, ${missing === 0 ? 'none missing' : `${number(missing)} offsets without an event`}.`,
      h('button', { type: 'button', onClick: pause }, isPaused ? 'Resume' : 'Pause'),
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
