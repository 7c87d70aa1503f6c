/** Keeps the state in a folder, in one file that is replaced as a whole. Any number of processes share it [SDK-4]. */

import { unwatchFile, watchFile } from "node:fs";
import { mkdir, open, readFile, rename, rm } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { equal } from "./bytes.js";
import { decodeState, encodeState } from "./encoding.js";
import { MusterError } from "./errors.js";
import { draftName, holds, type Lock, release, takeLock } from "./lock.js";
import { inTurn, type Store } from "./platform.js";
import { newState, type State } from "./state.js";

const FILE = "state.muster";
const OVERTAKEN_MAX = 8;
const WATCH_MS = 2_000;

export interface Folder extends Store {
  /** Calls a function within seconds after another process has changed the state, until the folder is closed. */
  watch(changed: () => void): void;
}

/** Opens a folder, and makes it a device if it is none yet. */
export async function openFolder(dir: string): Promise<Folder> {
  await mkdir(dir, { recursive: true, mode: 0o700 });
  const store = new FolderStore(dir);
  await store.load();
  return store;
}

const stored = new WeakSet<State>();

/** Whether a changed state reaches the disk even if the event loop never runs again: its file is being renamed. */
export const isStored = (state: State): boolean => stored.has(state);

/** The client UUID in a folder; undefined if there is none to read. */
export async function uuidIn(dir: string): Promise<Uint8Array | undefined> {
  return readFile(join(dir, FILE)).then((bytes) => decodeState(bytes)?.uuid, () => undefined);
}

async function readBytes(path: string): Promise<Uint8Array | undefined> {
  return readFile(path).catch((error) => (error.code === "ENOENT" ? undefined : Promise.reject(error)));
}

function parse(path: string, bytes: Uint8Array): State {
  const state = decodeState(bytes);
  if (state) return state;
  throw new MusterError("not-kept", `${path} is damaged, or of a later version`, "move it away to start as a new device; usage in it that was not sent is lost");
}

class FolderStore implements Folder {
  readonly keeps = true;
  readonly #path: string;
  readonly #turn = inTurn(); // within this process
  #closed = false;
  #watcher: (() => void) | undefined;
  /** What this process read or wrote last, and under which lock: it comes back when somebody deletes the file. */
  #last?: { bytes: Uint8Array; lock: number };

  constructor(readonly dir: string) {
    this.#path = join(dir, FILE);
  }

  async update<T>(change: (state: State) => T): Promise<T> {
    for (let tries = 0; tries < OVERTAKEN_MAX; tries++) {
      const done = await this.#alone(async (lock) => {
        const state = (await this.#read(lock)) ?? newState();
        const result = change(state);
        const bytes = encodeState(state);
        if (!(await replace(this.dir, FILE, bytes, lock, () => stored.add(state)))) return undefined;
        this.#last = { bytes, lock: lock.number };
        return { result };
      });
      if (done) return done.result;
    }
    throw new MusterError("in-use", `other processes keep taking ${this.dir} from this one, which stands still for long`, "see why the machine or its disk is so slow");
  }
  async load(): Promise<State> {
    return (await this.#alone((lock) => this.#read(lock))) ?? this.update((state) => state);
  }
  watch(changed: () => void): void {
    const look = async () => {
      const bytes = await readBytes(this.#path); // the file is replaced as a whole, so this needs no lock
      if (bytes && this.#last && !equal(bytes, this.#last.bytes)) changed();
    };
    this.#watcher = () => void look().catch(() => undefined); // the next change reports the disk
    watchFile(this.#path, { persistent: false, interval: WATCH_MS }, this.#watcher)
      .setMaxListeners(0); // all clients of a folder share one watcher
  }
  async close(): Promise<void> {
    if (this.#watcher) unwatchFile(this.#path, this.#watcher);
    await this.#turn(async () => void (this.#closed = true));
  }

  /** The newest state. Another process may have gone on from a deleted one if it had the lock since. */
  async #read(lock: Lock): Promise<State | undefined> {
    const kept = this.#last?.lock === lock.number - 1 ? this.#last.bytes : undefined;
    const bytes = (await readBytes(this.#path)) ?? kept;
    if (!bytes) return undefined;
    const state = parse(this.#path, bytes);
    this.#last = { bytes, lock: lock.number };
    return state;
  }

  /** Does work while no other process changes the folder. */
  #alone<T>(work: (lock: Lock) => Promise<T>): Promise<T> {
    return this.#turn(async () => {
      if (this.#closed) throw new MusterError("not-kept", "the client is closed", "open a new one");
      try {
        const lock = await takeLock(this.dir);
        return await work(lock).finally(() => release(lock));
      } catch (cause) {
        if (!(cause instanceof Error && "syscall" in cause)) throw cause;
        throw new MusterError("not-kept", `the license state can't be kept in ${this.dir}`, "check free space and permissions, then try again", "", { cause });
      }
    });
  }
}

/** Replaces a file by a new one that is on the disk as a whole. False: another process has taken the lock over, and nothing has changed. */
async function replace(dir: string, name: string, bytes: Uint8Array, lock: Lock, renaming: () => void): Promise<boolean> {
  const draft = join(dir, draftName(lock));
  let named = false;
  const folder = process.platform === "win32" ? undefined : await open(dir, "r"); // Windows can't sync folders, and need not
  try {
    await writeDraft(draft, bytes);
    if (!(await holds(lock))) return false;
    renaming();
    named = await insist(() => rename(draft, join(dir, name))).then(() => true, (error) => error.code !== "ENOENT" && Promise.reject(error));
    await folder?.sync();
    return named;
  } finally {
    await folder?.close();
    if (!named) await rm(draft, { force: true }); // else each try takes more of a full disk
  }
}

async function writeDraft(path: string, bytes: Uint8Array): Promise<void> {
  const file = await open(path, "w", 0o600);
  try {
    await file.writeFile(bytes);
    await file.sync();
  } finally {
    await file.close();
  }
}

/**
 * Does again what Windows refuses while a virus scanner or an indexer has the file open, for two seconds. Elsewhere these errors
 * do not pass.
 */
export async function insist(work: () => Promise<void>, platform: string = process.platform): Promise<void> {
  for (let wait = 1, left = 2_000; ; wait = Math.min(2 * wait, 50)) {
    try {
      return await work();
    } catch (error) {
      const passes = platform === "win32" && ["EPERM", "EACCES", "EBUSY"].includes((error as NodeJS.ErrnoException).code ?? "");
      if (!passes || left <= 0) throw error;
    }
    await pause(wait);
    left -= wait;
  }
}
