// A real server of its own in a temporary directory, with a license of several items.

import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

export const BIN = fileURLToPath(new URL("../../../bin/", import.meta.url));
const TERM = `Start: 2026-01-01, Expiry: ${new Date().getUTCFullYear() + 20}-12-31, Machine: any`;
const LICENSE = `
LicenseId: "100001"
OrganizationID: "200001"
Items:
- {ItemId: scans, Product: DBR, ChargeWay: scan, Quota: 1000000, Modules: [1D, QR], ${TERM}}
- {ItemId: few, Product: FEW, ChargeWay: scan, Quota: 10, Tolerance: 0, ${TERM}}
- {ItemId: credit, Product: CREDIT, ChargeWay: scan, Quota: 25, Credit: 10, ${TERM}}
- {ItemId: seats, Product: SEAT, ChargeWay: device-yearly, Quota: 1, Tolerance: 0, FreeCap: 100, Modules: all, ${TERM}}
- {ItemId: site, Product: SITE, ChargeWay: domain, Quota: 1, Domains: example.com, ${TERM}}
`;

/** A port that is free now, that no outgoing connection gets, and that is no "bad port" of the Fetch standard. */
export async function freePort(): Promise<number> {
  const port = 6700 + Math.floor(3300 * Math.random());
  const server = createServer().listen(port, "127.0.0.1");
  const free = await new Promise<boolean>((done) => server.once("listening", () => done(true)).once("error", () => done(false)));
  await new Promise((done) => server.close(done));
  return free ? port : freePort();
}

export class Server {
  readonly home = mkdtempSync(join(tmpdir(), "muster-typescript-"));
  readonly data = join(this.home, "data");
  licenseKey = "";
  vendorKey = "";
  #process: ChildProcess | undefined;

  private constructor(readonly port: number) {}

  /** @param items more lines for the license */
  static async start(items = ""): Promise<Server> {
    if (!existsSync(join(BIN, "muster"))) throw new Error("there is no server to test against: run make build first");
    const server = new Server(await freePort());
    const file = (name: string) => join(server.home, name);
    server.vendor("keygen", "--vendor", "Acme Inc", "--out", file("acme.key"));
    server.vendorKey = readFileSync(file("acme.key.pub"), "utf8");
    await server.run();
    writeFileSync(file("license.yaml"), LICENSE + items);
    server.vendor("draft", "--key", file("acme.key"), "--from", file("license.yaml"), "-o", file("draft.lic"));
    server.vendor("activate", "--key", file("acme.key"), "--uuid", server.cli("status")["uuid"], file("draft.lic"), "-o", file("acme.lic"));
    server.cli("import", file("acme.lic"), "--new-project", "Pages");
    server.cli("address", "set", server.url);
    server.readKey();
    return server;
  }

  get url(): string {
    return `http://127.0.0.1:${this.port}`;
  }

  /** Starts the process, again after stop. */
  async run(): Promise<void> {
    const addresses = ["--listen", "127.0.0.1:0", "--admin", "127.0.0.1:0", "--http", `127.0.0.1:${this.port}`];
    const child = spawn(join(BIN, "muster"), ["serve", "--data", this.data, ...addresses, "--binding", "key", "--vendor-key", join(this.home, "acme.key.pub")]);
    this.#process = child;
    let log = "";
    child.stderr.on("data", (data) => (log += data));
    await new Promise<void>((ready, fail) => {
      child.stdout.on("data", (data) => String(data).includes("ready") && ready());
      child.once("exit", () => fail(new Error(`the server ended:\n${log}`)));
    });
  }

  async stop(signal: NodeJS.Signals = "SIGTERM"): Promise<void> {
    const child = this.#process;
    this.#process = undefined;
    if (!child) return;
    const ended = new Promise((done) => child.once("exit", done));
    child.kill(signal);
    await ended;
  }

  async close(): Promise<void> {
    await this.stop();
    rmSync(this.home, { recursive: true, force: true });
  }

  /** The project's license key as it is now. */
  readKey(): void {
    this.licenseKey = execFileSync(join(BIN, "muster"), ["key", "200001-100001", "--data", this.data], { encoding: "utf8", stdio: ["ignore", "pipe", "pipe"] }).trim();
  }

  cli(...args: string[]): any {
    const out = execFileSync(join(BIN, "muster"), [...args, "--data", this.data, "--json"], { encoding: "utf8", stdio: ["ignore", "pipe", "pipe"] });
    return out.trim() && JSON.parse(out);
  }

  vendor(...args: string[]): void {
    execFileSync(join(BIN, "muster-vendor"), args);
  }

  /** How many scans are counted on an item. */
  uses = (item: string): number => this.cli("item", "show", `100001/${item}`).usage.uses;
}
