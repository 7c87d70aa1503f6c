// A folder that is deleted under running programs, against a real server.

import { existsSync, mkdtempSync, renameSync } from "node:fs";
import { join } from "node:path";
import { afterAll, afterEach, beforeAll, beforeEach, expect, test, vi } from "vitest";
import { type Client, type MusterError, open, type Options } from "../src/node.js";
import { Server } from "./server.js";

let server: Server;
beforeAll(async () => void (server = await Server.start()));
afterAll(() => server.close());

let dir: string;
let before: number;
const clients: Client[] = [];
beforeEach(() => {
  [dir, before] = [join(mkdtempSync(join(server.home, "deleted-")), "state"), server.uses("scans")];
});
afterEach(async () => {
  vi.useRealTimers();
  for (const client of clients.splice(0)) await client.close(0);
});

const counted = (): number => server.uses("scans") - before;
const remove = (): void => renameSync(dir, mkdtempSync(`${dir}-trash-`));
const unplugged = () => Promise.reject(new TypeError("no network"));
/** Programs then see the changes of others only in their own calls. */
const stopWatching = () => vi.useFakeTimers({ toFake: ["setInterval", "clearInterval"] });

async function program(options: Partial<Options> = {}): Promise<Client> {
  const { licenseKey, vendorKey } = server;
  const client = await open({ licenseKey, vendorKey, use: { product: "DBR" }, dir, onProblem() {}, ...options });
  clients.push(client);
  await client.getGrant();
  return client;
}

test("a single program loses nothing, also if the folder goes in the middle of calls", async () => {
  const problems: MusterError[] = [];
  const client = await program({ onProblem: (problem) => problems.push(problem) });
  for (let n = 0; n < 40; n++) {
    const adding = client.add("QR");
    for (let turns = 0; turns < 3 * n; turns++) await new Promise(setImmediate);
    if (existsSync(dir)) remove();
    await adding;
  }
  await client.send();
  expect(counted()).toBe(40);
  expect(problems[0]).toMatchObject({ code: "deleted", what: expect.stringContaining(`${dir} was deleted`) });
});

test("the state comes back without a call, and at close", async () => {
  await (await program()).close();
  const client = await program({ fetch: unplugged });
  await client.add("QR", 3);
  remove();
  await expect.poll(() => existsSync(join(dir, "state.muster"))).toBe(true);
  remove();
  await client.close(0);
  const next = await program();
  await next.send();
  expect([next.uuid, counted()]).toEqual([client.uuid, 3]);
});

test("a program with an outdated copy does not send it again", async () => {
  stopWatching();
  const [outdated, other] = [await program(), await program()];
  await outdated.add("QR", 1);
  await outdated.add("QR", 2);
  await other.send();
  await other.close();
  remove();
  await outdated.add("QR", 10);
  await outdated.send();
  expect([(await program()).uuid, counted()]).toEqual([other.uuid, 13]);
});

test("a credit does not come back", async () => {
  stopWatching();
  const use = { product: "CREDIT" };
  await (await program({ use })).close();
  const [outdated, other] = [await program({ use, fetch: unplugged }), await program({ use, fetch: unplugged })];
  await other.add("", 10);
  await other.close(0);
  remove();
  await expect(outdated.add("")).rejects.toMatchObject({ code: "credit" });
});

test("a folder that comes back from the trash does not count again", async () => {
  await (await program()).close();
  const offline = await program({ fetch: unplugged });
  await offline.add("QR", 3);
  renameSync(dir, `${dir}-old`);
  await offline.close(0);
  await (await program()).close();
  remove();
  renameSync(`${dir}-old`, dir);
  await (await program()).close();
  expect(counted()).toBe(3);
});

test("a program stays its device where a new one has taken the folder, and the next start sends its usage", async () => {
  stopWatching();
  await (await program()).close();
  const former = await program({ fetch: unplugged });
  const { uuid } = former;
  await former.add("QR", 3);
  remove();
  const next = await program();
  await former.add("QR", 4);
  await former.close(0);
  expect([former.uuid, (await program()).uuid]).toEqual([uuid, next.uuid]);
  await expect.poll(counted).toBe(7);
});
