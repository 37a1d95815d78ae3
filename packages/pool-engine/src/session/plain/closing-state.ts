type State =
  | 'open'
  /** The element has announced its close. The application learns of the end when the user has all that was sent. */
  | 'announced'
  /** The application knows of the end, and finishes its queue. The user waits for the final receipt. */
  | 'finishing'
  /** The association is closing or being aborted. The application learns of the end when it is down. */
  | 'ending'
  /** As 'ending', but the application already knows. */
  | 'finished'
  | 'disconnected';

type ClosingEvent =
  /** The element sends the first receipt with the status 'closing'. */
  | 'announce'
  /** The user or its transport acknowledges that receipt. */
  | 'acknowledge'
  /** The element sends its final receipt or a rejection, or aborts. */
  | 'end'
  | 'disconnect';

/** A state ignores the events that it does not list. */
const transitions: Readonly<Record<State, Partial<Record<ClosingEvent, State>>>> = {
  open: { announce: 'announced', end: 'ending', disconnect: 'disconnected' },
  announced: { acknowledge: 'finishing', end: 'ending', disconnect: 'disconnected' },
  finishing: { end: 'finished', disconnect: 'disconnected' },
  ending: { disconnect: 'disconnected' },
  finished: { disconnect: 'disconnected' },
  disconnected: {},
};

/** How far the element's side of a session has come with closing. */
export class ClosingState {
  #state: State = 'open';

  get name(): State {
    return this.#state;
  }

  /** Whether the user waits for the final receipt. */
  get awaitsOutcome(): boolean {
    return this.#state === 'announced' || this.#state === 'finishing';
  }

  /** Whether the user has acknowledged the close, on a connection that is still up. */
  get isAcknowledged(): boolean {
    return this.#state === 'finishing' || this.#state === 'finished';
  }

  /** @returns false if the present state ignores the event */
  apply(event: ClosingEvent): boolean {
    const next = transitions[this.#state][event];
    this.#state = next ?? this.#state;
    return next !== undefined;
  }
}
