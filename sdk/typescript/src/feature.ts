/** The modules that a client holds beside its own grant [MOD-2]. */

/// <reference lib="esnext.disposable" preserve="true" />

import { stoppable, unlessAborted } from "./abort.js";
import type { Client } from "./client.js";
import { noModule } from "./counter.js";
import { closed, type MusterError } from "./errors.js";
import { inTurn, type Turn } from "./platform.js";
import { TOO_MANY_FEATURES, TOO_MANY_FEATURES_REMEDY } from "./sentences.js";

const CHILDREN_MAX = 64;

/** Starts a child: a client with the parent's options and one module. */
export type StartChild = (module: string, signal: AbortSignal) => Promise<Client>;

/** Holds the seat or the tokens of one module, until it is closed. `Client.feature` makes one. */
export class Feature {
  readonly #module: string;
  /** The child, or the parent if its grant has the module. */
  readonly #client: Client;
  readonly #parentClosing: AbortSignal;
  readonly #release: () => Promise<void>;
  #closing: Promise<void> | undefined;

  constructor(module: string, client: Client, parentClosing: AbortSignal, release = async (): Promise<void> => {}) {
    [this.#module, this.#client, this.#parentClosing, this.#release] = [module, client, parentClosing, release];
  }

  /** Whether the application may use the module now. It does not contact the server. */
  get valid(): boolean {
    return this.reason === undefined;
  }

  /** Why the feature is not valid, as a client's `reason`. Undefined while it is valid. */
  get reason(): MusterError | undefined {
    if (this.#closing || this.#parentClosing.aborted) return closed();
    const { grant, reason } = this.#client;
    return reason ?? (grant && noModule(grant, this.#module));
  }

  /** Counts uses of the module, as a client's `add` does. */
  add(uses = 1): Promise<void> {
    return this.#closing ? Promise.reject(closed()) : this.#client.add(this.#module, uses);
  }

  /** Ends the feature. The last one of its module gives the seat back, as a client's `close` does. */
  close(): Promise<void> {
    this.#closing ??= this.#release();
    return this.#closing;
  }

  /** Closes the feature at the end of a block with `await using`. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}

/** The child that all open features of one module share. Its starts and its ends take turns. */
interface SharedChild {
  turn: Turn;
  client?: Client;
  users: number;
}

/** The children of a client. */
export class Features {
  readonly #byModule = new Map<string, SharedChild>();
  readonly #starts = new Set<AbortController>();
  #count = 0; // of children that run or are starting

  constructor(readonly startChild: StartChild, readonly parent: Client, readonly parentClosing: AbortSignal) {}

  async open(module: string, signal?: AbortSignal): Promise<Feature> {
    const own = new Feature(module, this.parent, this.parentClosing);
    if (own.valid) return own;
    const shared = this.#byModule.get(module) ?? { turn: inTurn(), users: 0 };
    this.#byModule.set(module, shared);
    const acquire = async (): Promise<Feature> => {
      shared.client ??= await this.#start(module, signal);
      shared.users++;
      return new Feature(module, shared.client, this.parentClosing, () => shared.turn(() => this.#release(shared)));
    };
    return unlessAborted(signal, shared.turn, acquire).catch((error: unknown) => {
      throw this.parentClosing.aborted ? closed() : error;
    });
  }

  async #start(module: string, signal?: AbortSignal): Promise<Client> {
    if (this.parentClosing.aborted) throw closed();
    if (this.#count === CHILDREN_MAX) {
      throw new RangeError(`${TOO_MANY_FEATURES(CHILDREN_MAX)}: ${TOO_MANY_FEATURES_REMEDY}`);
    }
    const start = new AbortController();
    this.#starts.add(start);
    this.#count++;
    try {
      return await stoppable(signal, () => start.abort(signal?.reason), () => this.startChild(module, start.signal));
    } catch (error) {
      this.#count--;
      throw error;
    } finally {
      this.#starts.delete(start);
    }
  }

  async #release(shared: SharedChild): Promise<void> {
    shared.users--;
    if (shared.users > 0) return;
    const { client } = shared;
    shared.client = undefined;
    this.#count--;
    await client?.close();
  }

  /** Ends all starts, and closes the children. Each gets the whole time, until one could not finish. */
  async close(wait?: number): Promise<void> {
    for (const start of this.#starts) start.abort();
    let time = wait;
    for (const shared of this.#byModule.values()) {
      await shared.turn(async () => shared.client?.close(time)).catch(() => undefined);
      const { client } = shared;
      if (client && (client.givesSeatBack || client.unsent > 0)) time = 0; // a missing server delays the end only once
    }
  }
}
