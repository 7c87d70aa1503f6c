// `start` in Node programs of their own, which end without a close, against a real server. [SDK-9]

import { execFile } from "node:child_process";
import { mkdtempSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { afterAll, beforeAll, expect, test } from "vitest";
import { type MusterError, start } from "../src/node.js";
import { ROOT } from "./chromium.js";
import { Server } from "./server.js";

let server: Server;
beforeAll(async () => {
  server = await Server.start();
});
afterAll(() => server?.close());

const newHome = () => mkdtempSync(join(server.home, "home-"));

/** Runs lines in which `begin(product, options)` starts a client. */
function run(home: string, lines: string): Promise<{ stdout: string; stderr: string }> {
  const keys = `${JSON.stringify(server.licenseKey)}, ${JSON.stringify(server.vendorKey)}`;
  const program = `import { start } from ${JSON.stringify(join(ROOT, "sdk/typescript/dist/node.js"))};
    const begin = (product, options) => start(${keys}, product, options); ${lines}`;
  return promisify(execFile)(process.execPath, ["--input-type=module", "-e", program], { env: { HOME: home } });
}

test("the end of the program sends for all clients, and each product is one device", async () => {
  const home = newHome();
  const { stdout, stderr } = await run(home, `
    const [first, second, other] = [await begin("DBR"), await begin("DBR"), await begin("FEW")];
    await Promise.all([first.add("QR", 1), second.add("QR", 2), other.add("", 4)]);
    console.log(first.uuid === second.uuid, first.uuid === other.uuid);`);
  expect([stdout, stderr]).toEqual(["true false\n", ""]);
  expect([server.uses("scans"), server.uses("few")]).toEqual([3, 4]);
  expect(readdirSync(join(home, ".local/state/muster"))).toHaveLength(2);
});

test("the end of the program stores the sums of an adder, and does not wait for its interval", async () => {
  const before = server.uses("scans");
  await run(newHome(), `await (await begin("DBR")).adder(86_400_000).add("QR", 5);`);
  expect(server.uses("scans") - before).toBe(5);
});

test("a home that can't be written to is an error with a remedy", async () => {
  const file = join(newHome(), "file"); // not even root can make a folder below it
  writeFileSync(file, "");
  await expect(run(file, `await begin("DBR");`)).rejects.toThrow("set XDG_STATE_HOME");
});

test("the option user, which is for browsers, is refused", async () => {
  await expect(run(newHome(), `await begin("DBR", { user: "anna" });`)).rejects.toThrow('pass the name as "namedUser"');
});

test("a refusal is thrown", async () => {
  await expect(start(server.licenseKey, server.vendorKey, "OTHER", { dir: newHome() }))
    .rejects.toMatchObject({ code: 106 });
});

test("offline, the stored grant serves, each server is asked once, and problems are reported", async () => {
  const dir = newHome();
  await (await start(server.licenseKey, server.vendorKey, "DBR", { dir })).close();
  const problems: MusterError["code"][] = [];
  let requests = 0;
  const unplugged = () => Promise.reject(new TypeError(`no network for request ${++requests}`));
  const onProblem = ({ code }: MusterError) => problems.push(code);
  const client = await start(server.licenseKey, server.vendorKey, "DBR", { dir, fetch: unplugged, onProblem });
  await client.add("QR");
  await expect.poll(() => problems).toContain("unreachable");
  await client.close();
  expect(problems.at(-1)).toBe("unsent");
  expect(requests).toBeLessThanOrEqual(problems.length + 1); // a renewal at the start is not reported
});
