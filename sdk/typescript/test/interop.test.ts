// The client in Node against the real server, also over a bad network.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { cpSync, mkdtempSync, readdirSync, readFileSync, readlinkSync, renameSync, rmSync, utimesSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { decode, encode } from "@msgpack/msgpack";
import { afterAll, afterEach, beforeAll, expect, test } from "vitest";
import { Client } from "../src/client.js";
import { insist } from "../src/folder.js";
import { MusterError, open, type Options } from "../src/node.js";
import { inTurn, MemoryStore } from "../src/platform.js";
import { newState, type State, unsent } from "../src/state.js";
import { Server } from "./server.js";

let server: Server;
beforeAll(async () => void (server = await Server.start()));
afterAll(() => server.close());

const done: (() => unknown)[] = [];
afterEach(async () => {
  for (const step of done.splice(0).reverse()) await step();
});

function folder(): string {
  const dir = mkdtempSync(join(tmpdir(), "muster-state-"));
  done.push(() => rmSync(dir, { recursive: true, force: true }));
  return dir;
}

async function device(options: Partial<Options> = {}): Promise<Client> {
  const { licenseKey, vendorKey } = server;
  const client = await open({ licenseKey, vendorKey, use: { product: "DBR", modules: ["QR"] }, dir: options.dir ?? folder(), ...options });
  done.push(() => client.close());
  return client;
}

test("checks in, counts once, and works offline from what it keeps", async () => {
  const [dir, before] = [folder(), server.uses("scans")];
  const client = await device({ dir });
  expect(client.valid).toBe(false);
  const grant = await client.checkIn();
  expect([client.valid, grant.item, grant.chargeWay]).toEqual([true, "100001/scans", "scan"]);
  await Promise.all([client.add("QR", 2), client.add("1D"), client.add("QR")]);
  expect(client.unsent).toBe(4);
  await expect(client.add("constructor")).rejects.toMatchObject({ code: "module" });
  await client.send();
  expect([client.unsent, server.uses("scans") - before]).toEqual([0, 4]);
  await client.add("QR", 5);
  await client.close(0);

  const offline = await device({ dir, fetch: async () => Promise.reject(new TypeError("no network")) });
  expect([offline.valid, offline.unsent, offline.grant]).toEqual([true, 5, grant]);
  await offline.close();
  await (await device({ dir })).send();
  expect(server.uses("scans") - before).toBe(9);
});

test("what a short program counts arrives when it closes, and without a server it ends at once", async () => {
  const [dir, before] = [folder(), server.uses("scans")];
  for (let run = 1; run <= 3; run++) {
    const client = await device({ dir });
    await client.checkIn();
    await client.add("QR", 100);
    await client.close();
    expect(server.uses("scans") - before).toBe(100 * run);
  }
  let asked = 0;
  const offline = await device({ dir, fetch: async () => Promise.reject((asked++, new TypeError("no network"))) });
  await offline.add("QR");
  await offline.close();
  await offline.close();
  expect(asked).toBeLessThan(4);
});

test("when the operator frees the seat, work goes on until the device has another one", async () => {
  const dir = folder();
  const client = await device({ dir, use: { product: "SEAT" } });
  const uuid = async () => Buffer.from((decode(readFileSync(join(dir, "state.muster")), { useBigInt64: true }) as State).uuid).toString("hex");
  const free = async () => server.cli("device", "free-seat", await uuid(), "100001/seats");
  const first = await client.checkIn();
  await free();
  await client.add("");
  await client.send();
  expect([client.valid, client.unsent, client.grant]).toEqual([true, 0, first]);
  await client.add("");
  await expect.poll(() => client.grant !== first && client.valid).toBe(true); // by itself
  await free();
  await client.add("");
  await client.release();
  expect([client.valid, client.unsent]).toEqual([false, 0]);
});

test("a refusal has the code, the item and what to do", async () => {
  const taken = await device({ use: { product: "SEAT" } });
  await taken.checkIn();
  const second = await device({ use: { product: "SEAT" } });
  await expect(second.checkIn()).rejects.toMatchObject({ code: 120, item: "100001/seats", remedy: expect.stringContaining("free seats") });
  expect([second.valid, second.problem?.code]).toEqual([false, 120]);
  await taken.release();
  expect(taken.valid).toBe(false);
  expect((await second.checkIn()).item).toBe("100001/seats");
  await expect((await device({ use: { product: "OTHER" } })).checkIn()).rejects.toMatchObject({ code: 106 });
});

test("a seat that could not be given back is renewed", async () => {
  let [online, up] = [true, 1000];
  const { licenseKey, vendorKey } = server;
  const client = await Client.start(
    { licenseKey, vendorKey, use: { product: "DBR" }, fetch: (...request) => (online ? fetch(...request) : Promise.reject(new TypeError("no network"))) },
    { store: Object.assign(new MemoryStore(), { keeps: true }), deployment: "server", bootClock: () => up, machine: [], turn: inTurn() },
  );
  done.push(() => client.close());
  await client.checkIn();
  online = false;
  const releasing = client.release();
  await expect(releasing).rejects.toMatchObject({ code: "unreachable" });
  expect(client.valid).toBe(true);
  up += 9e11; // the grant is over
  expect(client.valid).toBe(false);
  online = true;
  client.wake();
  await expect.poll(() => client.valid).toBe(true);
});

test("the grant of another project does not serve a project that is refused", async () => {
  const dir = folder();
  await (await device({ dir })).checkIn();
  await done.pop()?.();
  const { id } = server.cli("project", "create", "--name", "Other");
  const moved = await device({ dir, licenseKey: server.cli("key", id).licenseKey });
  expect(moved.valid).toBe(false);
  await expect(moved.checkIn()).rejects.toMatchObject({ code: 104 }); // there is nothing in that project
  expect(moved.valid).toBe(false);
});

test("applications of two projects share a device, and count for their own items", async () => {
  const [dir, before] = [folder(), server.uses("scans")];
  const { id } = server.cli("project", "create", "--name", "Few", "--items", "100001/few");
  const few = { dir, licenseKey: server.cli("key", id).licenseKey, use: { product: "FEW" } };
  const offline = { fetch: async () => Promise.reject(new TypeError("no network")) };
  const visit = async (options: Partial<Options>, work: (client: Client) => Promise<unknown>) => {
    const client = await device(options);
    await work(client);
    await client.close();
  };
  await visit({ dir }, (client) => client.checkIn());
  await visit(few, (client) => client.checkIn());
  await visit({ dir, ...offline }, (client) => client.add("QR", 3));
  await visit({ ...few, ...offline }, (client) => client.add("", 2));
  await visit(few, (client) => client.send());
  expect([server.uses("scans") - before, server.uses("few")]).toEqual([3, 2]);
});

test("what is counted while the first grant is being stored counts for its item", async () => {
  const [client, before] = [await device(), server.uses("scans")];
  const first = client.checkIn();
  while (!client.valid) await new Promise(setImmediate);
  await client.add("QR", 3);
  await first;
  await client.send();
  expect(server.uses("scans") - before).toBe(3);
});

test("a device that the server does not know, and refuses, keeps its usage and stops asking", async () => {
  const dir = folder();
  const client = await device({ dir });
  await client.checkIn();
  await client.close();
  const path = join(dir, "state.muster");
  const state = decode(readFileSync(path), { useBigInt64: true }) as State;
  const { stream, token, taken, deviceKey } = newState();
  writeFileSync(path, encode({ ...state, stream, token, taken, deviceKey, lines: [{ item: state.licenses?.[0]?.item, slot: 1, module: 0, count: 7 }] }, { useBigInt64: true }));
  const { id } = server.cli("project", "create", "--name", "Empty");
  const stranger = await device({ dir, licenseKey: server.cli("key", id).licenseKey });
  await expect(stranger.send()).rejects.toMatchObject({ code: 104 });
  expect(stranger.unsent).toBe(7);
});

test("with the term Credit, no more is used than was set aside, offline and in contact", async () => {
  const dir = folder();
  const use = { product: "CREDIT" };
  const offline = { fetch: async () => Promise.reject(new TypeError("no network")) };
  const first = await device({ dir, use });
  await first.checkIn();
  expect([first.left, first.valid]).toEqual([10, true]);
  await first.close();

  const away = await device({ dir, use, ...offline });
  await Promise.all([away.add("", 4), away.add("", 3)]);
  await expect(away.add("", 4)).rejects.toMatchObject({ code: "credit", item: "100001/credit" });
  await away.add("", 3);
  expect([away.left, away.valid]).toEqual([0, false]);
  await away.close();

  // A deleted copy has drawn quota all the same.
  const thrown = await device({ use });
  await thrown.checkIn();
  expect(thrown.left).toBe(10);
  await thrown.close();

  const back = await device({ dir, use });
  expect([back.left, back.valid]).toEqual([0, false]);
  await back.send();
  expect([back.left, back.valid, server.uses("credit")]).toEqual([5, true, 10]); // 25 - 10 - 10
  await back.add("", 5);
  await back.send();
  expect([back.left, server.uses("credit")]).toEqual([0, 15]);
  await expect(back.checkIn()).rejects.toMatchObject({ code: 120 });
});

test("a label is sent when the operator allows it, and taken away when there is none", async () => {
  const dir = folder();
  const allow = (allowed: boolean) => server.cli("project", "edit", "200001-100001", `--device-labels=${allowed}`, "-y");
  const known = async (label?: string) => {
    const client = await device({ dir, label });
    await client.checkIn();
    await client.checkIn();
    await client.close();
    return server.cli("device", "find", "--search", "gate").devices.map((d: { ownLabel: string }) => d.ownLabel);
  };
  expect(await known("gate-3")).toEqual([]);
  allow(true);
  expect([await known("gate-3"), await known("Gate 4, Süd"), await known()]).toEqual([["gate-3"], ["Gate 4, Süd"], []]);
  allow(false);
  await expect(device({ label: "two\nlines" })).rejects.toThrow("label");
});

test("a device that was put back to a backup goes on, and counts what it counts since", async () => {
  const [dir, backup, before] = [folder(), folder(), server.uses("scans")];
  let client = await device({ dir });
  await client.checkIn();
  await client.add("QR", 1);
  await client.send();
  await client.close();
  cpSync(dir, backup, { recursive: true });
  client = await device({ dir });
  for (const uses of [10, 20]) {
    await client.add("QR", uses);
    await client.send();
  }
  await client.close();
  for (const [at, copy] of [backup, backup].entries()) {
    client = await device({ dir: copy });
    await client.add("QR", 100 + at);
    await client.send();
    await client.close();
  }
  expect(server.uses("scans") - before).toBe(1 + 10 + 20 + 100 + 101);
});

test("what a closing page has sent counts once, also when its stream was retired since", async () => {
  const { licenseKey, vendorKey } = server;
  const visit = (store: MemoryStore) =>
    Client.start({ licenseKey, vendorKey, use: { product: "DBR" } }, { store, deployment: "browser", bootClock: () => 0, machine: [], turn: inTurn() });
  const [store, before] = [Object.assign(new MemoryStore(), { keeps: true }), server.uses("scans")];
  const page = await visit(store);
  await page.checkIn();
  await page.add("QR", 7);
  page.farewell();
  await expect.poll(() => server.uses("scans") - before).toBe(7);
  await page.close(0);
  expect(unsent(store.state)).toBe(7); // for all that is stored
  for (let n = 0; n < 8; n++) { // more than may live beside it
    const other = new MemoryStore(store.state.uuid);
    other.state.deviceKey = store.state.deviceKey;
    const application = await visit(other);
    await application.checkIn();
    await application.close();
  }
  const next = await visit(store);
  await next.send();
  await next.close();
  expect([unsent(store.state), server.uses("scans") - before]).toEqual([0, 7]);
});

test("two copies of a device: the second is refused, and all that both count is counted", async () => {
  const [dir, copy, before] = [folder(), folder(), server.uses("scans")];
  const original = await device({ dir });
  await original.checkIn();
  await original.close();
  cpSync(dir, copy, { recursive: true });
  const both = [await device({ dir }), await device({ dir: copy })];
  const codes = new Set<unknown>();
  let told = 0;
  for (let round = 1; round <= 6; round++) {
    for (const client of both) {
      await client.add("QR", round);
      told += round;
      await client.send().catch((error) => codes.add(error.code));
      await client.checkIn().catch((error) => codes.add(error.code));
    }
  }
  for (const client of both) await client.send();
  expect([[...codes], server.uses("scans") - before]).toEqual([[151], told]);
});

test("a server that was put back to an older copy counts what comes since", async () => {
  const backup = folder();
  const client = await device();
  await client.checkIn();
  await client.add("QR", 1);
  await client.send();
  await server.stop();
  cpSync(server.data, backup, { recursive: true });
  await server.run();
  const before = server.uses("scans");
  for (const uses of [2, 3]) {
    await client.add("QR", uses);
    await client.send();
  }
  const stranger = await device(); // whom the older copy does not know
  await stranger.checkIn();
  await server.stop();
  rmSync(server.data, { recursive: true });
  cpSync(backup, server.data, { recursive: true });
  await server.run();
  for (const [i, each] of [client, stranger].entries()) {
    await each.add("QR", 10 + i);
    await each.send();
  }
  expect(server.uses("scans") - before).toBe(10 + 11);
});

test("the lock of a process that is dead or stands still is taken over", async () => {
  const dir = folder();
  await (await device({ dir })).close();
  const lock = (number: number, owner: string) => {
    writeFileSync(join(dir, `lock-${number}`), owner);
    return join(dir, `lock-${number}`);
  };
  lock(1009, `999999 1 ${readlinkSync("/proc/self/ns/pid")}`);
  await (await device({ dir })).close();
  const ends = lock(2000, "1 1 of another container");
  setTimeout(() => renameSync(ends, join(dir, "free-2000")), 700);
  await (await device({ dir })).close();
  utimesSync(lock(3000, "1 1 of another container"), 0, 0); // it has ended long ago, without a word
  await (await device({ dir })).close();
  const parent = spawn("sh", ["-c", "sleep 600 & echo $!; exec sleep 600"], { stdio: ["ignore", "pipe", "inherit"] }); // asks for no exit code
  const child = Number(await new Promise((told) => parent.stdout.once("data", told)));
  const facts = readFileSync(`/proc/${child}/stat`, "utf8").split(" ");
  const owner = `${child} ${facts[21]} ${readlinkSync("/proc/self/ns/pid")}`;
  for (const signal of ["SIGSTOP", "SIGKILL"]) {
    process.kill(child, signal);
    lock(signal === "SIGSTOP" ? 4000 : 5000, owner);
    await (await device({ dir })).close();
  }
  parent.kill();
  for (const name of ["state.muster", "state.muster.copy"]) writeFileSync(join(dir, name), "garbage");
  await expect(device({ dir })).rejects.toMatchObject({ message: expect.stringContaining("damaged") });
});

test("a process goes on where the files of its lock are deleted", async () => {
  const [dir, before] = [folder(), server.uses("scans")];
  const first = await device({ dir });
  await first.checkIn();
  const second = await device({ dir });
  for (let n = 0; n < 30; n++) {
    const adding = [first.add("QR"), second.add("QR")];
    if (n % 3 === 0) await pause(n / 10);
    for (const name of readdirSync(dir)) if (/^(lock|free)-/.test(name)) rmSync(join(dir, name), { force: true });
    await Promise.all(adding);
  }
  await first.send();
  expect(server.uses("scans") - before).toBe(60);
});

test("a program counts on when the file of its state is deleted", async () => {
  const [dir, before] = [folder(), server.uses("scans")];
  const client = await device({ dir });
  await client.checkIn();
  const { uuid } = client;
  for (let n = 0; n < 5; n++) {
    await client.add("QR");
    rmSync(join(dir, "state.muster"));
  }
  await client.send();
  expect([client.uuid, server.uses("scans") - before]).toEqual([uuid, 5]);
});

test("what Windows refuses for a moment is done again, and nothing else", async () => {
  const refused = (code: string, times: number) => {
    let calls = 0;
    return async () => {
      if (calls++ < times) throw Object.assign(new Error(code), { code });
    };
  };
  await insist(refused("EPERM", 3), "win32");
  await expect(insist(refused("EPERM", 1_000_000), "win32")).rejects.toThrow("EPERM");
  await expect(insist(refused("EPERM", 1), "linux")).rejects.toThrow("EPERM");
  await expect(insist(refused("ENOSPC", 1), "win32")).rejects.toThrow("ENOSPC");
});

test("ten processes share a folder, some are killed or stand still, and count to the unit", async () => {
  const [dir, before] = [folder(), server.uses("scans")];
  const options = { dir, licenseKey: server.licenseKey, vendorKey: server.vendorKey, use: { product: "DBR", modules: ["QR"] } };
  await (await device({ dir })).checkIn();
  let [told, killed] = [0, 0];
  const run = async (n: number): Promise<void> => {
    const worker = spawn(process.execPath, [fileURLToPath(new URL("worker.mjs", import.meta.url))], { env: { ...process.env, OPTIONS: JSON.stringify(options) }, stdio: ["ignore", "pipe", "inherit"] });
    let lines = 0;
    worker.stdout.on("data", (data: Buffer) => {
      lines += String(data).split("\n").length - 1;
      if (n % 4 === 0 && lines >= 3) worker.kill("SIGKILL");
      if (n % 4 === 1 && lines === 2) {
        worker.kill("SIGSTOP");
        setTimeout(() => worker.kill("SIGCONT"), 3_000);
      }
    });
    const [code] = await once(worker, "close");
    told += lines;
    if (code === null) killed++;
    else expect([code, lines]).toEqual([0, 10]);
    if (code === null) await run(n + 1);
  };
  await Promise.all(Array.from({ length: 10 }, (_, n) => run(n)));
  await (await device({ dir })).send();
  const counted = server.uses("scans") - before;
  expect(killed).toBeGreaterThan(0);
  expect(counted).toBeGreaterThanOrEqual(told);
  expect(counted).toBeLessThanOrEqual(told + killed); // one that was killed between counting and telling
}, 120_000);

/** A network that loses, doubles and garbles what goes over it, in the order of a seed. */
function badNetwork(chance: () => number): typeof fetch {
  return async (url, request) => {
    const to = String(url).replace(/\/\/[^/]*/, `//127.0.0.1:${server.port}`);
    const fate = chance();
    if (fate < 0.15) throw new TypeError("the request was lost");
    const answer = await fetch(to, request);
    if (fate < 0.3) throw new TypeError("the answer was lost");
    if (fate < 0.4) return new Response("<html>Please log in to this network</html>");
    if (fate < 0.5) return new Response((await answer.arrayBuffer()).slice(0, -1));
    if (fate < 0.6) return fetch(to, request);
    return answer;
  };
}

test("two tabs without locks share a state over a bad network, and count to the unit", async () => {
  const addresses = Array.from({ length: 8 }, (_, i) => `http://10.0.0.${i + 1}`); // one after the other, without a pause
  server.cli("address", "set", ...addresses);
  server.readKey();
  const before = server.uses("scans");
  const seed = Number(process.env["SEED"] ?? Math.floor(Math.random() * 2 ** 31));
  console.log(`SEED=${seed}`);
  const chance = generator(seed);
  const store = Object.assign(new MemoryStore(), { keeps: true });
  const { licenseKey, vendorKey } = server;
  const tab = () =>
    Client.start({ licenseKey, vendorKey, use: { product: "DBR" }, fetch: badNetwork(chance) }, { store, deployment: "", bootClock: () => 0, machine: [], turn: inTurn() });
  let told = 0;
  const patient = async (work: () => Promise<unknown>): Promise<void> => {
    for (;;) {
      try {
        return void (await work());
      } catch (error) {
        if (!(error instanceof MusterError) || error.code !== "unreachable") throw error;
      }
    }
  };
  const use = async (client: Client) => {
    await patient(() => client.checkIn());
    for (let i = 0; i < 25; i++) {
      const uses = 1 + Math.floor(chance() * 9);
      await client.add(chance() < 0.5 ? "QR" : "1D", uses);
      told += uses;
      if (chance() < 0.7) await patient(() => client.send());
      if (chance() < 0.1) await patient(() => client.checkIn());
    }
    await patient(() => client.send());
  };
  const tabs = [await tab(), await tab()];
  await Promise.all(tabs.map(use));
  expect([unsent(store.state), server.uses("scans") - before]).toEqual([0, told]);
  await Promise.all(tabs.map((t) => t.close()));
});

/** Numbers from 0 to 1, the same for the same seed. */
function generator(seed: number): () => number {
  return () => {
    seed = (Math.imul(seed, 1664525) + 1013904223) >>> 0;
    return seed / 2 ** 32;
  };
}
