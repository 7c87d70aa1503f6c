/** What differs between pages, Node and React Native. */

import type { Bytes } from "./bytes.js";
import type { WatchConnect } from "./link.js";
import type { Board } from "./presence.js";
import { newState, type State } from "./state.js";
import type { User } from "./user.js";

/** Where a device keeps its state. */
export interface Store {
  /** False: it ends with this program. */
  readonly keeps: boolean;
  /**
   * Has a function change the newest state, and returns its result when the change is durable. Nothing else changes the
   * state meanwhile, in whatever tab or process; when the function throws, nothing has changed. It may run again, on a newer
   * state, when another process went on while this one stood still. `lax` says that a power
   * cut may undo the change: the server's next answer would bring it again.
   */
  update<T>(change: (state: State) => T, lax?: boolean): Promise<T>;
  /** The newest state. It writes only where there is none yet: a device with a grant works on when its disk is full. */
  load(): Promise<State>;
  close(): Promise<void>;
}

/** The stores of other projects that have the same client UUID. A release concerns their programs too. */
export interface Twins {
  /** Whether one has borrowed a seat, or has a program that runs under it. */
  hold(uuid: Bytes, item: number, now: number): Promise<boolean>;
  endGrants(uuid: Bytes, item: number): Promise<void>;
}

export interface Platform {
  store: Store;
  /** The deployment type of its applications, unless they say another. */
  deployment: string;
  /** Milliseconds that only grow while the device runs, 0 where no program can read them. */
  bootClock(): number;
  /** What tells this machine from others, see markOfParts; none in pages. */
  machine: string[][];
  /** Runs work while no other tab does. Who is leaving waits for no other tab. */
  turn<T>(work: () => Promise<T>, leaving: AbortSignal): Promise<T>;
  /** Where the programs of a device see each other; missing where there is one. */
  board?: Board;
  twins?: Twins;
  /** The name by which an operator allows this program [PRJ-5]. */
  processName?: string;
  /** Only where a request keeps a program from ending. */
  watchConnect?: WatchConnect;
  /** The application has chosen the client UUID, so other stores may have it too. */
  sharedUuid?: boolean;
  /** Whose store it is, if the application names a user. */
  user?: User;
  /** Sends the usage that other users of the device have left. It does not fail. */
  sendOthers?: () => Promise<void>;
  /** Has work done when the program has nothing more to do, and returns a function that cancels it. */
  atExit?: (work: () => void) => () => void;
}

/** Keeps the state in memory: for windows that may not store anything, and for tests. */
export class MemoryStore implements Store {
  readonly keeps = false;
  state: State;

  constructor(uuid?: Bytes) {
    this.state = newState(uuid);
  }

  async update<T>(change: (state: State) => T): Promise<T> {
    const state = structuredClone(this.state);
    const result = change(state);
    this.state = state;
    return result;
  }
  async load(): Promise<State> {
    return this.state;
  }
  async close(): Promise<void> {}
}

export type Turn = <T>(work: () => Promise<T>) => Promise<T>;

/** Runs work one after the other, whatever becomes of each. */
export function inTurn(): Turn {
  let last: Promise<unknown> = Promise.resolve();
  return (work) => {
    const mine = last.then(work, work);
    last = mine.catch(() => undefined);
    return mine;
  };
}
