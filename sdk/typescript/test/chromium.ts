// Debian's Chromium as a process of ours, so that a test can kill it, and what pages need around them.

import { type ChildProcess, spawn } from "node:child_process";
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { createServer, request, type Server as HTTPServer } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { type Browser, type BrowserContext, chromium } from "playwright-core";

/** Where Chromium is: MUSTER_CHROMIUM, or that of the PATH; undefined if there is none. Its headless shell is quicker. */
export function chromiumPath(): string | undefined {
  if (process.env["MUSTER_CHROMIUM"]) return process.env["MUSTER_CHROMIUM"];
  const dirs = (process.env["PATH"] ?? "").split(":");
  return ["chromium-headless-shell", "chromium"].flatMap((name) => dirs.map((dir) => join(dir, name))).find(existsSync);
}

/** A browser with a profile of its own, which outlives its process. */
export class Chromium {
  readonly profile = mkdtempSync(join(tmpdir(), "muster-chromium-"));
  #process: ChildProcess | undefined;
  #browser: Browser | undefined;

  /** Starts it, again after kill, and returns the profile's windows. Names below .test and example.com are this machine. */
  async start(): Promise<BrowserContext> {
    const flags = ["--headless=new", "--remote-debugging-port=0", "--no-first-run", "--disable-gpu", "--host-resolver-rules=MAP *.test 127.0.0.1, MAP *.example.com 127.0.0.1"];
    if (process.getuid?.() === 0) flags.push("--no-sandbox");
    const child = spawn(chromiumPath() as string, [...flags, `--user-data-dir=${this.profile}`, "about:blank"], { stdio: ["ignore", "ignore", "pipe"], detached: true });
    process.once("exit", () => void this.kill());
    this.#process = child;
    const endpoint = await new Promise<string>((found, fail) => {
      let log = "";
      child.stderr?.on("data", (data) => {
        log += data;
        const line = /DevTools listening on (ws:\S+)/.exec(log);
        if (line) found(line[1] as string);
      });
      child.once("exit", () => fail(new Error(`Chromium ended:\n${log}`)));
    });
    this.#browser = await chromium.connectOverCDP(endpoint);
    return this.#browser.contexts()[0] as BrowserContext;
  }

  /** Ends it at once, as a power cut does. */
  async kill(): Promise<void> {
    const child = this.#process;
    if (!child || child.exitCode !== null || child.signalCode !== null) return;
    const ended = new Promise((done) => child.once("exit", done));
    process.kill(-child.pid!, "SIGKILL"); // its children write to the profile, too
    await ended;
  }

  async close(): Promise<void> {
    await this.kill();
    rmSync(this.profile, { recursive: true, force: true, maxRetries: 20, retryDelay: 100 });
  }
}

export const ROOT = fileURLToPath(new URL("../../../", import.meta.url));

/** Serves static files: a blank page, the bundle, the example page, and files that a test gives. */
export function serveFiles(files: Record<string, string>, port: number): HTTPServer {
  const onDisk: Record<string, string> = { "/muster.min.js": "sdk/typescript/dist/muster.min.js", "/": "examples/page/index.html" };
  return createServer(async (incoming, answer) => {
    const path = incoming.url ?? "/";
    const body = files[path] ?? (onDisk[path] && (await readFile(join(ROOT, onDisk[path] as string), "utf8")));
    const type = path.endsWith(".js") ? "text/javascript" : "text/html";
    answer.writeHead(body === undefined ? 404 : 200, { "Content-Type": `${type}; charset=utf-8`, "Access-Control-Allow-Origin": "*" }).end(body);
  }).listen(port, "127.0.0.1");
}

/** A proxy before the license server that a test can turn bad. */
export class Gate {
  /** swallow: the server gets the request, the page no answer. garbage: a page of some proxy instead. */
  mode: "open" | "swallow" | "garbage" = "open";
  /** Requests that the server has answered. */
  passed = 0;
  readonly server: HTTPServer;

  constructor(port: number, to: number) {
    this.server = createServer((incoming, answer) => {
      const { method, url, headers } = incoming;
      const forwarded = request({ host: "127.0.0.1", port: to, method, path: url, headers }, async (response) => {
        const body = Buffer.concat(await response.toArray());
        this.passed++;
        if (this.mode === "swallow" && method === "POST") return;
        answer.writeHead(response.statusCode ?? 500, response.headers);
        answer.end(this.mode === "garbage" && method === "POST" ? body.map((b) => b ^ 0x55) : body);
      });
      forwarded.on("error", () => answer.destroy());
      incoming.pipe(forwarded);
    }).listen(port, "127.0.0.1");
  }
}
