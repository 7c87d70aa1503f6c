// The background work on a simulated clock, against a real server that is away for two minutes. [SEAT-4]

import { setImmediate } from "node:timers/promises";
import { expect, onTestFinished, test, vi } from "vitest";
import { Client } from "../src/client.js";
import { SLOT_MS } from "../src/clock.js";
import { inTurn, MemoryStore } from "../src/platform.js";
import { TestServer } from "./testserver.js";

const OUTAGE_MS = 120_000;

/** It moves the server's clock along with the simulated one. */
class Network {
  down = false;
  #contacts = 0;
  #swallowed = false; // a request that only its time-out ends
  #ahead = 0; // the server's clock, of the real one
  readonly #turn = inTurn();

  constructor(readonly server: TestServer, readonly swallows: boolean) {}

  turn = <T>(work: () => Promise<T>): Promise<T> => {
    this.#contacts++;
    return this.#turn(work).finally(() => this.#contacts--);
  };

  fetch: typeof fetch = async (url, request) => {
    if (this.down) return this.#lose(request?.signal);
    const step = Math.max(0, Date.now() - vi.getRealSystemTime() - this.#ahead);
    this.#ahead += step;
    await this.server.ask(`step ${step}ms`);
    return fetch(url, request);
  };

  async #lose(signal?: AbortSignal | null): Promise<never> {
    this.#swallowed = this.swallows;
    if (this.swallows) await new Promise((done) => signal?.addEventListener("abort", done));
    this.#swallowed = false;
    throw new TypeError("no answer");
  }

  /** Lets time pass, in which a given client has to stay valid. Time stands still while the server works. */
  async pass(milliseconds: number, client?: Client): Promise<void> {
    for (let passed = 0; passed < milliseconds; passed += 1000) {
      await vi.advanceTimersByTimeAsync(1000);
      expect(client?.reason).toBeUndefined();
      while (this.#contacts > 0 && !this.#swallowed) await setImmediate();
    }
  }
}

async function withSeat(kind: string) {
  const server = await TestServer.start();
  const licenseKey = await server.ask("item cad Cad concurrent-device 1; OveruseBudget: 0");
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "performance", "Date"] });
  onTestFinished(() => vi.useRealTimers() && server.close());
  const network = new Network(server, kind === "swallows");
  const { fetch, turn } = network;
  const client = await Client.start(
    { licenseKey, vendorKey: server.vendorKey, use: { product: "Cad", version: 3 }, fetch, onProblem: () => {} },
    { store: new MemoryStore(), deployment: "server", bootClock: () => performance.now() + 1, machine: [], turn },
  );
  await client.checkIn();
  return { network, client };
}

test.each(["refuses", "swallows"])("an outage that %s requests stops nobody, at any tenth of a slot", async (kind) => {
  const { network, client } = await withSeat(kind);
  for (let tenth = 0; tenth < 10; tenth++) {
    network.down = true;
    await network.pass(OUTAGE_MS, client);
    network.down = false;
    await network.pass(SLOT_MS + SLOT_MS / 10 - OUTAGE_MS, client);
  }
  await client.close(0);
});

test.each(["refuses", "swallows"])("after a long outage that %s requests, work goes on in 30 s [APP-5]", async (kind) => {
  const { network, client } = await withSeat(kind);
  for (let outage = 0; outage < 3; outage++) {
    network.down = true;
    await network.pass(5 * SLOT_MS);
    expect(client.valid).toBe(false);
    network.down = false;
    await network.pass(31_000); // time passes in whole seconds
    expect(client.valid).toBe(true);
  }
  await client.close(0);
});
