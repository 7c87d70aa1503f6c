/**
 * muster for web pages: `start` a client and count. Or `open` one, and check in yourself.
 *
 * All tabs of an origin share one state in IndexedDB, by server and product. Pages that came by plain http work too: they
 * have no WebCrypto and no Web Locks, and need neither.
 */

import { sha256 } from "@noble/hashes/sha2.js";
import { type Bytes, equal, hex, random, utf8 } from "./bytes.js";
import { type CheckOptions, checkBy, type Way } from "./check.js";
import { Client, checkProduct, forOthers, type Options as CommonOptions } from "./client.js";
import { deviceCodeOf, namedDevice } from "./devicelicense.js";
import type { Diagnosis } from "./diagnosis.js";
import { withoutDoubtful } from "./doubt.js";
import { MusterError } from "./errors.js";
import { parseLicenseKey } from "./licensekey.js";
import { inTurn, MemoryStore, type Platform, type Store } from "./platform.js";
import { lockBoard } from "./presence.js";
import type { Shelf } from "./purchase.js";
import { type StartOptions as CommonStartOptions, startWith } from "./start.js";
import { newState, type State, unsent } from "./state.js";
import { userIn } from "./user.js";

export * from "./public.js";

export interface Options extends CommonOptions {
  /**
   * Who is logged in to your site: the seat belongs to this user then, in all browsers, and also after a browser has deleted
   * what the site stored. Give an id that others can't guess, no name or address: whoever has it uses the same seat. The
   * server gets a hash of it. For a name that the operator sees, and that other SDKs share, see `namedUser`.
   */
  user?: string;
}

export interface StartOptions extends CommonStartOptions, Pick<Options, "user"> {}

/**
 * Licenses a page in one call. It checks in unless a stored grant is valid, renews and sends in the background, and
 * sends what waits when the page is hidden or closed.
 */
export function start(
  licenseKey: string,
  vendorKey: string | string[],
  product: string,
  { user, ...options }: StartOptions = {},
): Promise<Client> {
  return startWith((common) => open({ ...common, user }), shelf, licenseKey, vendorKey, product, options);
}

/**
 * Texts are kept among the states. Their names have no owner, so nothing takes them for one. A private window may keep
 * none.
 */
const shelf: Shelf = {
  getItem: (name) => withStates((states) => states.get(name)).catch(() => undefined),
  setItem: (name, text) => withStates((states) => states.put(text, name)).catch(() => undefined),
};

async function withStates<T>(ask: (states: IDBObjectStore) => IDBRequest<T>): Promise<T> {
  const database = await openDatabase();
  return result(ask(database.transaction(STATES, "readwrite").objectStore(STATES))).finally(() => database.close());
}

/** A browser does not tell a page why a request has failed. */
const pageWay: Way = {
  steps: () => ["http"],
  fault: (_, { transport, hostPort }) => ({
    name: "http",
    what: `${hostPort} can't be reached from this page`,
    remedy: transport === "http" && globalThis.location?.protocol === "https:"
      ? "ask the operator for an https address: a page that came by https may need one"
      : `see the browser's console for the reason, or run "muster check" on this machine`,
  }),
};

/**
 * Tests each address of a license key step by step. It takes no seat and counts nothing. A failed step is no error.
 * A device license is tested against this browser, or the `user`.
 */
export const check = (
  licenseKey: string,
  { user, ...options }: CheckOptions & Pick<Options, "user"> = {},
): Promise<Diagnosis> => checkBy(pageWay, (common) => open({ ...common, user }), shelf, licenseKey, options);

/** Stands for the servers in the state of device licenses. */
const NO_SERVERS = ["device-license"];

/** A hosted license keeps its state when it moves to another host, so its project counts as a server. */
function serversOf({ licenseKey, hosted }: Options): string[] {
  const { addresses, project } = parseLicenseKey(licenseKey);
  return [...addresses.map(({ handshakeKey }) => hex(handshakeKey).slice(0, 16)), ...(hosted ? [`hosted-${project}`] : [])];
}

function storeOf(servers: string[], product: string, user?: string, named?: Bytes): Promise<SharedStore> {
  const uuid = user ? (sha256(utf8(`muster user v1\0${user}`)).slice(0, 16) as Bytes) : random(16);
  return openStore(servers, user ? `${product} ${hex(uuid)}` : product, uuid, named);
}

/**
 * The code for which a device license is issued. It needs no key and no network. Give it the same `user` as `start`.
 * Without one, the code holds for as long as the browser keeps what this site has stored.
 */
export async function deviceCode(product: string, { user }: Pick<Options, "user"> = {}): Promise<string> {
  checkProduct(product);
  const store = await storeOf(NO_SERVERS, product, user);
  const { uuid } = await store.load().finally(() => store.close());
  if (store.keeps || user) return deviceCodeOf(uuid, []);
  throw new MusterError("not-kept", "this window can't store a device's identity", "use an ordinary window");
}

/** Opens the license state of this origin, or of a user. It does not wait for a server. */
export async function open(options: Options): Promise<Client> {
  const { licenseKey, use, user } = options;
  const named = namedDevice(licenseKey);
  const servers = named ? NO_SERVERS : serversOf(options);
  const person = userIn(options);
  const plain = await storeOf(servers, use.product, user, user ? undefined : named);
  const ofUser = person && { name: person.name, device: (await plain.load().finally(() => plain.close())).uuid };
  const store = person ? await openStore(servers, `${use.product} ${hex(person.uuid)}`, person.uuid) : plain;
  const page = { ...platform(store), board: lockBoard(), sharedUuid: Boolean(user), user: ofUser };
  const client = await Client.start(options, page).catch(async (error) => {
    await store.close();
    throw error;
  });
  if (!named) void sendOthers(options, servers, store.name).catch(() => undefined); // their time comes again
  const others = store.keeps && globalThis.BroadcastChannel ? new BroadcastChannel(`muster ${store.name}`) : undefined;
  if (others) {
    others.onmessage = () => void client.refresh().catch(() => undefined);
    store.changed = () => others.postMessage(0);
  }
  const leaving = new AbortController();
  const { signal } = leaving;
  addEventListener("pagehide", () => client.farewell(), { signal });
  addEventListener("pageshow", () => void client.refresh().catch(() => undefined), { signal });
  addEventListener("online", () => client.wake(), { signal });
  globalThis.document?.addEventListener("visibilitychange", () => client.wake(), { signal }); // hidden: send the counts while that is possible
  const close = client.close.bind(client);
  client.close = async (wait) => {
    leaving.abort();
    await close(wait);
    others?.close();
  };
  return client;
}

const platform = (store: SharedStore): Platform => ({ store, deployment: "browser", bootClock: () => 0, machine: [], turn: turns(store.name) });

/** Sends what others have left here: who used this page before the user logged in, and users who have logged out. */
async function sendOthers(options: Options, servers: string[], own: string): Promise<void> {
  const database = await openDatabase();
  try {
    await sendFrom(database, options, servers, own);
  } finally {
    database.close(); // one that stays open keeps the page from deleting it
  }
}

async function sendFrom(database: IDBDatabase, options: Options, servers: string[], own: string): Promise<void> {
  const of = (name: string) => name === options.use.product || name.replace(/ [0-9a-f]{32}$/, "") === options.use.product;
  const left = (await statesOf(database, servers)).filter(({ name, owner, state }) => name !== own && of(owner) && unsent(state) > 0);
  for (const { name, state } of left) {
    const store = new PageStore(await openDatabase(), name, state.uuid);
    const other = await Client.start(forOthers(options), platform(store));
    await other.close();
  }
}

const LOCK_MS = 30_000;

/**
 * One tab at a time talks to the server. That saves requests, and no more: tabs that do it together send the same changes,
 * which count once. So a tab that sleeps with the lock is not waited for, nor is any by one that closes, and pages without
 * locks go on without.
 */
function turns(name: string): Platform["turn"] {
  const here = inTurn();
  return (work, leaving) =>
    here(async () => {
      if (!navigator.locks || leaving.aborted) return work();
      let started = false;
      const alone = () => {
        started = true;
        return work();
      };
      const patience = new AbortController();
      const end = () => patience.abort();
      const timer = setTimeout(end, LOCK_MS);
      leaving.addEventListener("abort", end);
      try {
        return await navigator.locks.request(`muster ${name}`, { signal: patience.signal }, alone);
      } catch (error) {
        if (started) throw error;
        return work();
      } finally {
        clearTimeout(timer);
        leaving.removeEventListener("abort", end);
      }
    });
}

const STATES = "states";
const SERVERS_MAX = 32;

interface SharedStore extends Store {
  name: string;
  /** Called after a change. */
  changed?: () => void;
}

/**
 * Without persistent storage, Safari deletes the data of a site after seven days of use without a visit to it, and other
 * browsers when the disk is full. Firefox would show a permission prompt, which only the page can explain.
 */
function keepStorage(): void {
  if (!navigator.userAgent.includes("Firefox/")) void navigator.storage?.persist?.().catch(() => undefined);
}

/** `named` is the client UUID of a device license: its code may have come from a page with a license key. */
async function openStore(servers: string[], owner: string, uuid: Bytes, named?: Bytes): Promise<SharedStore> {
  try {
    keepStorage();
    const database = await openDatabase();
    const all = named ? await statesOf(database) : [];
    const found = all.find((kept) => kept.owner === owner && named && equal(kept.state.uuid, named));
    if (found) return new PageStore(database, found.name, found.state.uuid);
    const store = new PageStore(database, await stateName(database, servers, owner), uuid);
    const { servers: known = [] } = await store.load();
    if (servers.some((server) => !known.includes(server))) {
      const newest = [...new Set([...servers, ...known])].slice(0, SERVERS_MAX);
      await store.update((s) => void (s.servers = newest), true).catch(() => undefined); // a full disk
    }
    return store;
  } catch {
    return Object.assign(new MemoryStore(uuid), { name: owner }); // some private windows, and frames without an origin
  }
}

/**
 * A state belongs to one owner, a product or a user of it, and to one server or cluster: numbers of items mean something
 * there alone. Nodes of a cluster come and go, and may have keys of their own, so one that is known is enough to find the
 * state again.
 */
async function stateName(database: IDBDatabase, servers: string[], owner: string): Promise<string> {
  const known = (await statesOf(database, servers)).find((kept) => kept.owner === owner);
  return known?.name ?? `${servers[0]} ${owner}`;
}

interface Kept {
  name: string;
  owner: string;
  state: State;
}

/** The states of some servers, or all. */
async function statesOf(database: IDBDatabase, servers?: string[]): Promise<Kept[]> {
  const states = database.transaction(STATES).objectStore(STATES);
  const [names, all] = await Promise.all([result(states.getAllKeys()), result(states.getAll() as IDBRequest<State[]>)]);
  return all.map((state, i) => ({ name: String(names[i]), owner: String(names[i]).replace(/^\S+ /, ""), state }))
    .filter(({ state }) => !servers || state.servers?.some((server) => servers.includes(server)));
}

const result = <T>(request: IDBRequest<T>): Promise<T> =>
  new Promise((done, fail) => {
    request.onsuccess = () => done(request.result);
    request.onerror = () => fail(notKept(request.error));
  });

function openDatabase(): Promise<IDBDatabase> {
  const request = indexedDB.open("muster", 1);
  request.onupgradeneeded = () => request.result.createObjectStore(STATES);
  return result(request);
}

/** Keeps the state in IndexedDB, where transactions of all tabs come one after the other. */
class PageStore implements SharedStore {
  readonly keeps = true;
  changed?: () => void;
  #database: Promise<IDBDatabase>;
  #closed = false;
  /** The last state that this tab saw. It is needed if somebody clears what this site stores while the page is open. */
  #known: State | undefined;

  constructor(database: IDBDatabase, readonly name: string, readonly uuid: Bytes) {
    this.#database = Promise.resolve(database);
  }

  update<T>(change: (state: State) => T, lax = false): Promise<T> {
    return this.#connected((database) => new Promise((done, fail) => {
      const transaction = database.transaction(STATES, "readwrite", { durability: lax ? "relaxed" : "strict" });
      const states = transaction.objectStore(STATES);
      const read = states.get(this.name);
      let [result, thrown]: [T | undefined, unknown] = [undefined, undefined];
      read.onsuccess = () => {
        const state: State = read.result ?? (this.#known ? withoutDoubtful(this.#known) : newState(this.uuid));
        try {
          result = change(state);
          states.put(state, this.name);
        } catch (error) {
          thrown = error;
          transaction.abort();
        }
        this.#known = state;
      };
      transaction.oncomplete = () => {
        done(result as T);
        this.changed?.();
      };
      transaction.onabort = () => fail(thrown ?? notKept(transaction.error));
    }));
  }
  async load(): Promise<State> {
    const kept = await this.#connected((database) => result<State | undefined>(database.transaction(STATES).objectStore(STATES).get(this.name)));
    if (kept) this.#known = kept;
    return kept ?? this.update((s) => s, true);
  }
  async close(): Promise<void> {
    this.#closed = true;
    (await this.#database).close();
  }

  /**
   * Runs work on the database. Browsers close it under a page, as WebKit does in the background: then no transaction begins
   * any more, and the work runs on a new connection.
   */
  async #connected<T>(work: (database: IDBDatabase) => Promise<T>): Promise<T> {
    for (let again = false; ; again = true) {
      const connection = this.#database;
      try {
        return await work(await connection);
      } catch (error) {
        if (!(error instanceof DOMException)) throw error;
        if (again || this.#closed || error.name !== "InvalidStateError") throw notKept(error);
        if (this.#database === connection) this.#database = openDatabase().catch(() => connection);
      }
    }
  }
}

const notKept = (cause: unknown): MusterError =>
  new MusterError("not-kept", "the browser could not store the license state", "free some of the space that this site uses and try again, or reload the page", "", { cause });
