// Features in TypeScript's own forms. The conformance suite tests their rules. [MOD-2]

import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { type Client, type StartOptions, start } from "../src/node.js";
import { ROOT } from "./chromium.js";
import { TestServer } from "./testserver.js";

const home = mkdtempSync(join(tmpdir(), "muster-features-"));
let server: TestServer;
let licenseKey: string;
beforeAll(async () => {
  server = await TestServer.start();
  licenseKey = await server.ask("item pool Cad concurrent-instance 12; Tokens: none=2, CFD=8"); // one device can solve
});
afterAll(async () => {
  await server?.close();
  rmSync(home, { recursive: true });
});

async function device(name: string, options: StartOptions = {}): Promise<Client> {
  const client = await start(licenseKey, server.vendorKey, "Cad", { version: 3, dir: join(home, name), ...options });
  onTestFinished(() => client.close());
  return client;
}

async function solve(client: Client): Promise<void> {
  await using cfd = await client.feature("CFD");
  await cfd.add();
}

test("the blocks of the guide share one seat, and give it back", async () => {
  const line = 'await using cfd = await client.feature("CFD");';
  expect(readFileSync(join(ROOT, "docs/develop/typescript.md"), "utf8")).toContain(line);
  const [first, second] = [await device("a"), await device("b")];
  await Promise.all([solve(first), solve(first), solve(first)]);
  await solve(second);
  expect(await server.ask("uses pool")).toBe("4");
});

test("a signal and the client's end stop a feature's wait", async () => {
  await (await device("a")).feature("CFD");
  const canceled = new AbortController();
  let onPosition = (): unknown => canceled.abort("canceled");
  const client = await device("b", { waitForSeat: 600_000, onPosition: () => void onPosition() });
  await expect(client.feature("CFD", { signal: canceled.signal })).rejects.toBe("canceled");
  onPosition = () => client.close();
  await expect(client.feature("CFD")).rejects.toMatchObject({ code: "closed" });
});
