// What a device sends, to a server that accepts all of it.

import { cpSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { beforeEach, expect, test } from "vitest";
import { ServerClock } from "../src/clock.js";
import { Device } from "../src/device.js";
import { openFolder } from "../src/folder.js";
import { Link } from "../src/link.js";
import { open } from "../src/node.js";
import { MemoryStore, type Store } from "../src/platform.js";
import { count } from "../src/state.js";
import { FakeServer } from "./fake.js";

let server: FakeServer;
beforeEach(() => {
  server = new FakeServer();
  server.answer = ([, id, , , , sequence]) => [34, id, sequence];
});

async function deviceOn(store: Store, ...hosts: string[]): Promise<Device> {
  const addresses = hosts.map((hostPort) => ({ transport: "http" as const, hostPort, standby: hostPort === "standby", handshakeKey: server.publicKey }));
  const state = await store.load();
  const link = new Link({ licenseKey: { project: "1-1", organization: "1", password: "", addresses }, uuid: state.uuid, listen: () => () => true, fetch: server.fetch });
  const setup = { store, state, clock: new ServerClock(() => 0), vendorKeys: [], use: { product: "P" }, machine: [] };
  return new Device(setup, link, "");
}

/** The reports that the server got, from their lines on. */
const reports = () => server.log.flatMap(([, message]) => (message[0] === 2 ? [message.slice(8)] : []));

test("a state that commit ee6f649 has left: its grant, and all of its usage", async () => {
  const dir = mkdtempSync(join(tmpdir(), "muster-state-"));
  try {
    const kept = fileURLToPath(new URL("ee6f649", import.meta.url));
    cpSync(join(kept, "state.muster"), join(dir, "state.muster"));
    const keys = JSON.parse(readFileSync(join(kept, "keys.json"), "utf8"));
    const client = await open({ dir, ...keys, use: { product: "DBR", modules: ["QR", "1D"] }, fetch: async () => Promise.reject(new TypeError("no network")) });
    expect([client.unsent, client.grant?.item, client.grant?.modules]).toEqual([12, "100001/scans", { "1D": 1, QR: 2 }]);
    await client.close(0);
    await (await deviceOn(await openFolder(dir), "main")).settle();
    // One had been sent without an answer, one had its number, and one had none.
    expect(reports()).toEqual([[[[9988474, 2, 3]]], [[[9988475, 1, 4]]], [[[9988475, 2, 5]]]]);
  } finally {
    rmSync(dir, { recursive: true });
  }
});

test("the first report on each connection shows the position of the server's ledger", async () => {
  const store = new MemoryStore();
  Object.assign(store.state, { stream: 1, position: new Uint8Array([1, 2, 3]) });
  const device = await deviceOn(store, "main", "standby");
  const report = () => device.update((s) => count(s, 1, 100, 0, 1)).then(() => device.settle());
  await report();
  await report();
  const { answer } = server;
  server.answer = (message, host) => (host === "main" ? "no answer" : answer(message, host));
  await report();
  await report();
  const shown = server.log.flatMap(([host, message]) => (message[0] === 2 ? [`${host} ${message[9] ?? ""}`] : []));
  expect(shown).toEqual(["main 1,2,3", "main ", "main ", "standby 1,2,3", "standby "]);
});
