// Does what docs/develop/typescript.md says, line by line, in an empty directory; then uses the page and the service.

import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { readFileSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { Chromium, chromiumPath, ROOT } from "./chromium.js";
import { BIN, freePort, Server } from "./server.js";

let server: Server;
let browser: Chromium | undefined;
const running: ChildProcess[] = [];
beforeAll(async () => {
  server = await Server.start();
  server.cli("address", "clear");
  for (const name of ["sdk", "examples"]) symlinkSync(join(ROOT, name), join(server.home, name));
  symlinkSync(server.data, join(server.home, "muster-data"));
});
afterAll(async () => {
  for (const child of running) child.kill();
  await browser?.close();
  await server?.close();
});

/** The commands of a text, and what it says that they print. */
function* commands(markdown: string): Generator<[command: string, printed: string]> {
  for (const [, block] of markdown.matchAll(/^```\n(\$ .*?)^```$/gms)) {
    for (const step of `\n${block}`.split("\n$ ").slice(1)) {
      const [command = "", ...printed] = step.trimEnd().split("\n");
      yield [command, printed.join("\n")];
    }
  }
}

test("the guide for pages and services", async () => {
  const [pages, service] = [await freePort(), await freePort()];
  const places: Record<string, string> = {
    "127.0.0.1:4808": server.cli("status").deviceAddress, "127.0.0.1:4880": `127.0.0.1:${server.port}`,
    "http.server 8000": `http.server ${pages}`, "127.0.0.1:8001": `127.0.0.1:${service}`, "5001/item-1": "100001/scans",
    VERSION: JSON.parse(readFileSync(join(ROOT, "sdk/typescript/package.json"), "utf8")).version,
  };
  const here = (text: string) => Object.entries(places).reduce((t, [from, to]) => t.replaceAll(from, to), text);
  const options = { cwd: server.home, env: { ...process.env, PATH: `${BIN}:${process.env["PATH"]}`, PORT: `${service}`, PYTHONUNBUFFERED: "1" } };

  for (const [command, printed] of commands(readFileSync(join(ROOT, "docs/develop/typescript.md"), "utf8"))) {
    if (command.includes("typescript ci")) continue; // that is how this test came to run
    if (/http\.server|node service/.test(command)) {
      const child = spawn("sh", ["-c", `exec ${here(command).replace(/^(\w+=\S.*?\)) /, "env $1 ")}`], options);
      running.push(child);
      await new Promise<void>((ready, fail) => {
        child.stdout.on("data", (data) => (printed === "" || String(data).includes(here(printed))) && ready());
        let log = "";
        child.stderr.on("data", (data) => (log += data));
        child.once("exit", () => fail(new Error(`${command}: ${log}`)));
      });
    } else {
      expect(execFileSync("sh", ["-c", here(command)], { ...options, encoding: "utf8" }).trim(), command).toBe(here(printed));
    }
  }

  if (!chromiumPath()) return;
  browser = new Chromium();
  const page = await (await browser.start()).newPage();
  await page.goto(`http://127.0.0.1:${pages}`);
  await expect.poll(() => page.locator("#state").textContent()).toContain("Licensed by 100001/scans until");
  for (let i = 0; i < 3; i++) await page.click("#scan");
  await expect.poll(() => page.locator("#unsent").textContent()).toBe("3 scans are stored here and not sent yet");
  if (process.env["PICTURES"]) await page.screenshot({ path: join(process.env["PICTURES"], "page.png") });
  running.pop()?.kill("SIGTERM"); // the service sends its scan
  await page.reload(); // what does not go out while a page closes does at the next visit
  await expect.poll(() => server.uses("scans")).toBe(4);
});
