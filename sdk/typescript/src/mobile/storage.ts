/** Keeps the state as one text in a key-value storage of the app. */

import { hexToBytes } from "@noble/hashes/utils.js";
import { type Bytes, hex } from "../bytes.js";
import { decodeState, encodeState } from "../encoding.js";
import { MusterError } from "../errors.js";
import { inTurn, type Store } from "../platform.js";
import { newState, type State, unsent } from "../state.js";

/** Texts by key, as `expo-sqlite/kv-store` and AsyncStorage keep them. Only one process may use it for muster. */
export interface KeyValueStorage {
  /** Null or undefined for a key that was never set. It throws if it can't read. */
  getItem(key: string): Promise<string | null | undefined> | string | null | undefined;
  /** Replaces the text as a whole. A count is as durable as the text is when this has finished. */
  setItem(key: string, value: string): unknown;
}

/** Shared by all clients: an app may start twice, as it does at each Fast Refresh. */
const turn = inTurn();

/**
 * The newest text of each device in this app, by key and client UUID. It comes back when the app clears its storage. An
 * older copy may have usage that another client has sent since.
 */
const newest = new Map<string, string>();

export function checkStorage(storage: KeyValueStorage): void {
  if (typeof storage?.getItem !== "function" || typeof storage.setItem !== "function") {
    throw new TypeError("the option storage is missing: give an object with getItem and setItem");
  }
}

export class KeyValueStore implements Store {
  readonly keeps = true;
  /** The entry of `newest` for the device that this client has seen. */
  #device = "";

  /** @param uuid that of a new device; the default is a random one */
  constructor(readonly storage: KeyValueStorage, readonly key: string, readonly uuid?: Bytes) {
    checkStorage(storage);
  }

  update<T>(change: (state: State) => T): Promise<T> {
    return turn(async () => {
      const state = (await this.#read()) ?? newState(this.uuid);
      const result = change(state);
      const text = hex(encodeState(state));
      await this.#ask("store", () => this.storage.setItem(this.key, text));
      this.#remember(state, text);
      return result;
    });
  }

  async load(): Promise<State> {
    return (await turn(() => this.#read())) ?? this.update((state) => state);
  }

  close(): Promise<void> {
    return turn(async () => undefined);
  }

  /** Reads any text of the storage. */
  get(key: string): Promise<string | null | undefined> {
    return this.#ask("read", () => this.storage.getItem(key));
  }

  async #read(): Promise<State | undefined> {
    const text = (await this.get(this.key)) ?? newest.get(this.#device);
    if (text === undefined) return undefined;
    const state = parse(text);
    if (!state) {
      const remedy = "remove it to start as a new device; usage in it that was not sent is lost";
      throw new MusterError("not-kept", `the stored item "${this.key}" is damaged, or of a later version`, remedy);
    }
    this.#remember(state, text);
    return state;
  }

  #remember({ uuid }: State, text: string): void {
    this.#device = `${this.key} ${hex(uuid)}`;
    newest.set(this.#device, text);
  }

  async #ask<T>(verb: string, call: () => T | Promise<T>): Promise<T> {
    try {
      return await call();
    } catch (cause) {
      const remedy = "free some space on the device, then try again";
      throw new MusterError("not-kept", `the app could not ${verb} the license state`, remedy, "", { cause });
    }
  }
}

const pointerOf = (uuid: Bytes): string => `muster.${hex(uuid)}`;

/** Notes under which key a device is kept: its code may get a device license, and a storage can't be searched. */
export async function notePlace({ storage, key }: KeyValueStore, uuid: Bytes): Promise<void> {
  try {
    if (!(await storage.getItem(pointerOf(uuid)))) await storage.setItem(pointerOf(uuid), key);
  } catch {
    // A full storage is no reason to stop: the next start tries again.
  }
}

/** The store of a device that `notePlace` has noted; otherwise the usual one. */
export async function placeOf(usual: KeyValueStore, uuid: Bytes): Promise<KeyValueStore> {
  const key = await usual.get(pointerOf(uuid));
  return key ? new KeyValueStore(usual.storage, key) : usual;
}

/** The key that lists the users of a device, since a storage can't be searched. */
const usersKey = (plain: KeyValueStore): string => `${plain.key}.users`;

const usersOf = async (plain: KeyValueStore): Promise<string[]> => (await plain.get(usersKey(plain)))?.split(",") ?? [];

const storeOfUser = ({ storage, key }: KeyValueStore, user: string): KeyValueStore =>
  new KeyValueStore(storage, `${key}.${user}`, hexToBytes(user) as Bytes);

/** Adds a user to the list of a device, and returns the user's store. */
export async function noteUser(plain: KeyValueStore, uuid: Bytes): Promise<KeyValueStore> {
  const note = async () => {
    const users = await usersOf(plain);
    if (!users.includes(hex(uuid))) await plain.storage.setItem(usersKey(plain), [...users, hex(uuid)].join(","));
  };
  await turn(note).catch(() => undefined); // a full storage is no reason to stop: the next start tries again
  return storeOfUser(plain, hex(uuid));
}

/** The stores of a device and of its users that have usage to send, except `own`. */
export async function othersWithUsage(plain: KeyValueStore, own: KeyValueStore): Promise<KeyValueStore[]> {
  const all = [plain, ...(await usersOf(plain)).map((user) => storeOfUser(plain, user))];
  const others = all.filter(({ key }) => key !== own.key);
  const states = await Promise.all(others.map(async (store) => parse((await store.get(store.key)) ?? "")));
  return others.filter((_, i) => states[i] && unsent(states[i]) > 0);
}

function parse(text: string): State | undefined {
  try {
    return decodeState(hexToBytes(text));
  } catch {
    return undefined;
  }
}
