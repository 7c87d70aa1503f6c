/**
 * Tells a process whether its copy of a state is the newest one, also after the folder was deleted.
 *
 * Each write of the state first adds a byte to a file beside it. Every process keeps that file open, so they still
 * share it when it has lost its name. The calls are synchronous, because an ending program needs them too.
 */

import { closeSync, fstatSync, openSync, readSync, rmSync, statSync, writeSync } from "node:fs";
import { checkLinks, handOver } from "./statehome.js";

const WRITE = ".";
/** The processes have gone on without this file. If its folder comes back, as from the trash, the state is outdated. */
const LEFT = "x";
const BYTES_MAX = 65_536;

export class Tally {
  #file: number | undefined;
  /** The size of the file if no other process has written since `follow`. */
  #expected = 0;

  constructor(readonly path: string) {}

  /** Whether no other process has written since `follow`. At most one process gets true. */
  claim(): boolean {
    if (this.#file === undefined) return false;
    this.#add(this.#isCurrent() ? WRITE : LEFT);
    return fstatSync(this.#file).size === this.#expected;
  }

  /** Notes that this process has the newest state, under a lock. Returns whether the folder has another file by now. */
  follow(): boolean {
    const replaced = this.#file !== undefined && !this.#isCurrent();
    try {
      if (replaced) this.#add(LEFT);
      this.#open(replaced);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === "ENOENT") throw error; // the folder is gone again
      this.close(); // a full disk is no reason to stop reading; `claim` is false then
    }
    return replaced;
  }

  /** Whether the processes of this folder have gone on in another one. */
  get outdated(): boolean {
    if (this.#file === undefined || this.#expected === 0) return false;
    const last = Buffer.alloc(1);
    readSync(this.#file, last, 0, 1, this.#expected - 1);
    return last.toString() === LEFT;
  }

  /** Announces a write, under the lock. */
  count(): void {
    if (this.#file === undefined) this.#open(false);
    this.#add(WRITE);
    if (this.#expected < BYTES_MAX) return;
    rmSync(this.path, { force: true });
    this.#open(true);
  }

  close(): void {
    if (this.#file !== undefined) closeSync(this.#file);
    this.#file = undefined;
  }

  #open(anew: boolean): void {
    if (anew || this.#file === undefined) {
      checkLinks(this.path);
      const file = openSync(this.path, "a+", 0o600);
      if (fstatSync(file).size === 0) handOver(this.path);
      this.close();
      this.#file = file;
    }
    this.#expected = fstatSync(this.#file).size;
  }

  #add(byte: string): void {
    if (this.#file !== undefined) this.#expected += writeSync(this.#file, byte);
  }

  #isCurrent(): boolean {
    const named = statSync(this.path, { bigint: true, throwIfNoEntry: false });
    return named?.ino === fstatSync(this.#file as number, { bigint: true }).ino;
  }
}
