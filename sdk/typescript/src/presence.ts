/** Shows the other programs of a device that this one works under a grant, so that they leave it the seat [SOLD-6]. */

import { type Bytes, hex, random } from "./bytes.js";
import { inTurn } from "./platform.js";

/** Names that all programs of a device see. A name ends with its program, however that ends. */
export interface Board {
  /** Returns a function that takes the name away. */
  show(name: string): Promise<() => Promise<void>>;
  names(): Promise<string[]>;
}

const shown = new Set<string>();

/** For platforms with one program. */
const memoryBoard: Board = {
  async show(name) {
    shown.add(name);
    return async () => void shown.delete(name);
  },
  names: async () => [...shown],
};

/** For the tabs of a browser. Undefined in pages without locks. */
export function lockBoard(): Board | undefined {
  const { locks } = navigator;
  const show: Board["show"] = (name) =>
    new Promise((held, failed) => {
      const hold = () =>
        new Promise<void>((end) => held(async () => {
          end();
          await ended;
        }));
      const ended: Promise<unknown> = locks.request(name, hold).catch(failed);
    });
  return locks && { show, names: async () => ((await locks.query()).held ?? []).map(({ name = "" }) => name) };
}

export const RUNNING = "running-";

/** Where the board fails, a program checks in again after the release of another one. */
export class Presence {
  readonly #turn = inTurn();
  readonly #prefix: string;
  #shown = "";
  #hide: (() => Promise<void>) | undefined;

  constructor(uuid: Bytes, readonly board = memoryBoard) {
    this.#prefix = `${RUNNING}${hex(uuid)}-`;
  }

  /** Shows the item of this program's grant and its end, in milliseconds. Without an end, it shows nothing. */
  show(item = 0, until = 0): Promise<void> {
    return this.#turn(async () => {
      const [name, hide] = [until ? `${this.#prefix}${item}-${until}` : "", this.#hide];
      if (name === this.#shown) return;
      this.#shown = name;
      this.#hide = name ? await this.board.show(`${name}-${hex(random(8))}`).catch(() => undefined) : undefined;
      await hide?.().catch(() => undefined);
    });
  }

  /** Whether a program shows a grant for an item that lasts now. */
  async anyRuns(item: number, now: number): Promise<boolean> {
    const prefix = `${this.#prefix}${item}-`;
    const names = await this.board.names().catch(() => []);
    return names.some((name) => name.startsWith(prefix) && Number.parseInt(name.slice(prefix.length), 10) > now);
  }
}
