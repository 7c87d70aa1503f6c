/**
 * Node's `fetch` goes on connecting for ten seconds after an abort, and keeps the program from ending. This ends such
 * sockets. Another HTTP client would lose the proxy and the certificates that an application has set for `fetch`.
 */

import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { Socket } from "node:net";
import type { WatchConnect } from "./link.js";
import { later, type Timer } from "./timers.js";

const BEFORE_CONNECT = "undici:client:beforeConnect";
/** `fetch` may connect once more for a request that was aborted on an open connection. */
const AFTERMATH_MS = 100;

/** No documented call shows a TLS socket before it is connected. Without this one, a program only ends later. */
function connectingSockets(): Socket[] {
  const handles = (process as { _getActiveHandles?: () => unknown[] })._getActiveHandles?.() ?? [];
  return handles.filter((handle): handle is Socket => handle instanceof Socket && handle.connecting);
}

/** The requests of all clients to one host, which share its connections. */
class Host {
  readonly #requests = new Set<() => void>();
  readonly #sockets = new Set<Socket>();
  #aftermath: Timer | undefined;

  constructor(readonly name: string) {
    hosts.set(name, this);
    subscribe(BEFORE_CONNECT, this.#beforeConnect);
  }

  add(connected: () => void): void {
    clearTimeout(this.#aftermath);
    this.#requests.add(connected);
  }

  remove(connected: () => void, aborted: boolean): void {
    this.#requests.delete(connected);
    if (this.#requests.size > 0) return;
    if (aborted) {
      this.#hangUp();
      this.#aftermath = later(AFTERMATH_MS, () => this.#forget());
    } else {
      this.#forget();
    }
  }

  /** The socket is made right after this message. */
  #beforeConnect = (message: unknown): void => {
    if ((message as { connectParams?: { host?: string } }).connectParams?.host !== this.name) return;
    const before = new Set(connectingSockets());
    queueMicrotask(() => {
      const socket = connectingSockets().find((one) => !before.has(one));
      if (!socket) return;
      this.#sockets.add(socket);
      socket.once("connect", () => {
        for (const connected of this.#requests) connected();
      });
      socket.once("encrypted" in socket ? "secureConnect" : "connect", () => this.#sockets.delete(socket));
      if (this.#requests.size === 0) this.#hangUp();
    });
  };

  #hangUp(): void {
    for (const socket of this.#sockets) socket.destroy(new Error("no request waits for this connection"));
    this.#sockets.clear();
  }

  #forget(): void {
    unsubscribe(BEFORE_CONNECT, this.#beforeConnect);
    hosts.delete(this.name);
  }
}

const hosts = new Map<string, Host>();

export const watchConnect: WatchConnect = (url, connected) => {
  const name = URL.canParse(url) ? new URL(url).host : "";
  const host = hosts.get(name) ?? new Host(name);
  host.add(connected);
  return (aborted) => host.remove(connected, aborted);
};
