// Before all tests: builds the SDK and the programs of sdk/testserver, once.

import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

/** Returns what removes the programs after the last test. */
export default function setup(): () => void {
  const cwd = fileURLToPath(new URL("..", import.meta.url));
  const servers = mkdtempSync(join(tmpdir(), "muster-testservers-"));
  execFileSync("npm", ["run", "build"], { cwd, stdio: "pipe" });
  execFileSync("go", ["build", "-o", servers, "../testserver/serve", "../testserver/shop"], { cwd, stdio: "pipe" });
  process.env["MUSTER_TEST_SERVERS"] = servers;
  return () => rmSync(servers, { recursive: true });
}
