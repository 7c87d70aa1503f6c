// Every ordinary end of a Node program sends its usage, and stays the end that it would have been. [SDK-9]

import { spawn, spawnSync } from "node:child_process";
import { cpSync, mkdtempSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { join } from "node:path";
import { buildSync } from "esbuild";
import { afterAll, beforeAll, expect, test } from "vitest";
import { ROOT } from "./chromium.js";
import { Server } from "./server.js";

const SDK = join(ROOT, "sdk/typescript");
const DIST = join(SDK, "dist/node.js");
const SIGNAL_EXIT = JSON.stringify(join(SDK, "node_modules/signal-exit/dist/mjs/index.js"));

let server: Server;
beforeAll(async () => {
  server = await Server.start();
});
afterAll(() => server?.close());

const newDir = () => mkdtempSync(join(server.home, "exit-"));

/** A busy machine may need more than 5 seconds to start a thread. This is still less than a lock takes to go stale. */
const PATIENT = "{ const { wait } = Atomics; Atomics.wait = (flags, at, value) => wait(flags, at, value, 25_000); }";

/** Stores 1 use, keeps 10 in an adder, and keeps the program running. */
const COUNT = `${PATIENT} const client = await begin(); await client.add("QR");
  const adder = client.adder(86_400_000); await adder.add("QR", 10); const busy = setInterval(() => {}, 1000);`;

interface Setting {
  dir?: string;
  sdk?: string;
  options?: string;
  /** The value of the option. These tests ask for signals, unless they say otherwise. */
  handleSignals?: "true" | "false" | "undefined";
  /** A command that runs Node. */
  under?: string[];
}

/** Runs lines in which `begin()` starts a client, and `raise(signal)` signals the program. */
function launch(lines: string, setting: Setting = {}) {
  const { dir = newDir(), sdk = DIST, options = "", handleSignals = "true", under = [] } = setting;
  const keys = `${JSON.stringify(server.licenseKey)}, ${JSON.stringify(server.vendorKey)}`;
  const file = join(newDir(), "program.mjs");
  writeFileSync(file, `import * as sdk from ${JSON.stringify(sdk)};
    const begin = ({ start } = sdk, dir = ${JSON.stringify(dir)}) =>
      start(${keys}, "DBR", { dir, handleSignals: ${handleSignals}, ${options} });
    const raise = (signal) => process.kill(process.pid, signal);
    ${lines}`);
  const [command, ...args] = [...under, process.execPath, file];
  const child = spawn(command!, args);
  const said = { out: "", errors: "" };
  child.stdout.on("data", (data) => (said.out += data));
  child.stderr.on("data", (data) => (said.errors += data));
  const ended = new Promise((done) => child.once("close", (code, signal) => done(signal ?? code)));
  return { child, said, ended };
}

async function run(lines: string, setting?: Setting) {
  const before = server.uses("scans");
  const { said, ended } = launch(lines, setting);
  return { end: await ended, ...said, sent: server.uses("scans") - before };
}

test.each(["SIGTERM", "SIGINT", "SIGHUP"])("%s sends, and ends the program", async (signal) => {
  expect(await run(`${COUNT} raise("${signal}");`)).toEqual({ end: signal, out: "", errors: "", sent: 11 });
});

test("process.exit sends the usage of a named user", async () => {
  expect(await run(`${COUNT} process.exit(0);`, { options: 'namedUser: "anna"' }))
    .toEqual({ end: 0, out: "", errors: "", sent: 11 });
});

test("a relative folder stays the same when the program changes its directory", async () => {
  const [first, second] = [newDir(), newDir()];
  const enter = (dir: string) => `process.chdir(${JSON.stringify(dir)});`;
  expect(await run(`${enter(first)} ${COUNT} ${enter(second)} process.exit(0);`, { dir: "state" }))
    .toEqual({ end: 0, out: "", errors: "", sent: 11 });
  expect(readdirSync(second)).toEqual([]);
});

test("a Ctrl-C that a launcher passes on again is one signal", async () => {
  expect(await run(`${COUNT} raise("SIGINT"); raise("SIGINT");`)).toMatchObject({ end: "SIGINT", sent: 11 });
});

test("a signal sends without an adder too", async () => {
  expect(await run(`await (await begin()).add("QR"); setInterval(() => {}, 1000); raise("SIGTERM");`))
    .toMatchObject({ end: "SIGTERM", sent: 1 });
});

test.each([
  ["process.exit(7)", 7, /^$/],
  [`setTimeout(() => { throw new Error("broken"); })`, 1, /\^\n\nError: broken\n +at .*Node\.js v/s],
  [`Promise.reject(new Error("broken"))`, 1, /\^\n\nError: broken\n +at .*Node\.js v/s],
  ["void client.close(); process.exit(7)", 7, /^$/],
])("%s sends, with Node's own report and code", async (line, end, errors) => {
  expect(await run(`${COUNT} ${line};`)).toEqual({ end, out: "", errors: expect.stringMatching(errors), sent: 11 });
});

test.each([0, 12, 20, 24, 26, 28, 32])("an exit at file operation %i of a write counts once", async (step) => {
  const exitAtStep = `let steps = 0; void adder.flush().then(() => process.exit());
    (await import("node:async_hooks")).createHook({
      init(_, type) { if (/^(FSREQ|FILEHANDLECLOSE)/.test(type) && steps++ === ${step}) queueMicrotask(() => process.exit()); },
    }).enable();`;
  expect(await run(`${COUNT.replace(`await client.add("QR");`, "")} ${exitAtStep}`))
    .toEqual({ end: 0, out: "", errors: "", sent: 10 });
});

test.each(["on", "once", "prependOnceListener"])("a listener added with %s keeps its signal", async (method) => {
  const handle = `process.${method}("SIGTERM", () => {
    console.log(process.listeners("SIGTERM").length <= 1);
    setTimeout(async () => { await client.add("QR", 100); clearInterval(busy); });
  });`;
  for (const lines of [handle + COUNT, COUNT + handle]) {
    expect(await run(`${lines} raise("SIGTERM");`)).toEqual({ end: 0, out: "true\n", errors: "", sent: 111 });
  }
});

test("signal-exit runs its handlers, and the signal ends the program", async () => {
  const handle = `(await import(${SIGNAL_EXIT})).onExit((_, signal) => console.log(signal));`;
  for (const lines of [handle + COUNT, COUNT + handle]) {
    expect(await run(`${lines} raise("SIGINT");`)).toEqual({ end: "SIGINT", out: "SIGINT\n", errors: "", sent: 11 });
  }
});

test("two copies of the SDK both send", async () => {
  const copy = newDir();
  for (const name of ["dist", "package.json"]) cpSync(join(SDK, name), join(copy, name), { recursive: true });
  symlinkSync(join(SDK, "node_modules"), join(copy, "node_modules"));
  const second = `const other = await begin(await import("${copy}/dist/node.js"), "${newDir()}");
    await other.adder(86_400_000).add("QR", 100);`;
  expect(await run(`${COUNT} ${second} raise("SIGTERM");`)).toMatchObject({ end: "SIGTERM", errors: "", sent: 111 });
});

const CONTAINER = ["unshare", "--map-root-user", "--pid", "--fork", "--kill-child", "--mount-proc"];

test.skipIf(spawnSync(CONTAINER[0]!, [...CONTAINER.slice(1), "true"]).status !== 0)("process 1 ends too", async () => {
  const setting: Setting = { under: CONTAINER, handleSignals: "undefined" };
  expect(await run(`${COUNT} console.log(process.pid); raise("SIGTERM");`, setting))
    .toEqual({ end: 143, out: "1\n", errors: "", sent: 11 });
});

test("an exit right after the folder was deleted loses nothing", async () => {
  const dir = newDir();
  const remove = `(await import("node:fs")).rmSync(${JSON.stringify(dir)}, { recursive: true, maxRetries: 5 });`;
  expect(await run(`${COUNT} ${remove} process.exit();`, { dir })).toMatchObject({ sent: 11 });
});

test("the SDK can be turned into CommonJS, which has no import.meta", () => {
  const { warnings } = buildSync({ entryPoints: [DIST], bundle: true, platform: "node", format: "cjs", write: false });
  expect(warnings.map(({ text }) => text)).toEqual([]);
});

test("in a bundle or with a fetch of the application, a signal sends, and an exit stores the sums once", async () => {
  const sdk = join(newDir(), "bundle.mjs");
  buildSync({ entryPoints: [DIST], bundle: true, platform: "node", format: "esm", outfile: sdk });
  for (const setting of [{ sdk }, { options: "fetch" }]) {
    const counting = `setInterval(() => adder.add("QR"), 0); void (async () => { for (;;) await client.add("QR"); })();`;
    expect(await run(`${COUNT} raise("SIGTERM");`, setting)).toMatchObject({ end: "SIGTERM", errors: "", sent: 11 });
    expect(await run(`${COUNT} ${counting} raise("SIGTERM");`, setting)).toMatchObject({ end: "SIGTERM", errors: "" });

    const [dir, before] = [newDir(), server.uses("scans")];
    expect((await run(`${COUNT} process.exit();`, { ...setting, dir })).errors).toContain("kept on disk");
    const file = join(dir, readdirSync(dir).find((name) => name.startsWith("usage-"))!);
    const sums = readFileSync(file);
    await run("await begin();", { dir });
    writeFileSync(file, sums); // as after a kill between counting and removing it
    await run("await begin();", { dir });
    expect(server.uses("scans") - before).toBe(11);
  }
});

test("a silent server does not keep the program, and a second signal does not wait for it", async () => {
  const dirs = [newDir(), newDir(), newDir()];
  for (const dir of dirs) await run("await begin();", { dir });
  const before = server.uses("scans");
  await server.stop();
  let connections = 0;
  const silent = createServer((socket) => void socket.on("error", () => undefined).resume().once("data", () => connections++));
  silent.listen(server.port, "127.0.0.1");
  const lines = `await (await begin()).adder(86_400_000).add("QR", 10); setInterval(() => {}, 1000); raise("SIGINT");`;
  try {
    const impatient = launch(lines, { dir: dirs[0] });
    await expect.poll(() => connections).toBeGreaterThan(0);
    impatient.child.kill("SIGTERM");
    expect(await impatient.ended).toBe("SIGTERM");
    const patient = [launch(lines, { dir: dirs[1] }), launch(`${lines} process.exit(7);`, { dir: dirs[2] })];
    expect(await Promise.all(patient.map(({ ended }) => ended))).toEqual(["SIGINT", 7]);
    for (const { said } of patient) expect(said.errors).toContain("kept on disk");
  } finally {
    await new Promise((done) => silent.close(done));
    await server.run();
  }
  for (const dir of dirs) await run("await begin();", { dir });
  expect(server.uses("scans") - before).toBe(30);
});

test("a signal ends an endless loop before any counting, and with handleSignals: false", async () => {
  const loop = `raise("SIGINT"); for (;;);`;
  expect((await run(`await begin(); ${loop}`)).end).toBe("SIGINT");
  expect((await run(COUNT + loop, { handleSignals: "false" })).end).toBe("SIGINT");
});

test.each(["SIGTERM", "SIGINT", "SIGHUP"])("by default, %s ends synchronous work, and the next run sends", async (signal) => {
  const setting: Setting = { dir: newDir(), handleSignals: "undefined" };
  const before = server.uses("scans");
  const work = "Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 10_000); process.exit(0);";
  expect((await run(`await (await begin()).add("QR"); raise("${signal}"); ${work}`, setting)).end).toBe(signal);
  await run("await begin();", setting);
  expect(server.uses("scans") - before).toBe(1);
});

test.each([["clearInterval(busy)", 0], ["process.exit(7)", 7]])("a worker thread sends at %s", async (line, code) => {
  const lines = `const { Worker, isMainThread } = await import("node:worker_threads");
    if (isMainThread) new Worker(new URL(import.meta.url)).on("exit", console.log);
    else { ${COUNT} ${line}; }`;
  expect(await run(lines)).toEqual({ end: 0, out: `${code}\n`, errors: "", sent: 11 });
});

test("close leaves no listener, timer or thread", async () => {
  const lines = `const events = ["SIGTERM", "SIGINT", "SIGHUP", "exit", "beforeExit", "newListener", "removeListener"];
    const look = () => events.map((event) => process.listenerCount(event)).join();
    const before = look(); ${COUNT} clearInterval(busy); await client.close();
    console.log(look() === before, process.getActiveResourcesInfo().filter((kind) => /Timeout|MessagePort/.test(kind)));`;
  expect(await run(lines)).toEqual({ end: 0, out: "true []\n", errors: "", sent: 11 });
});
