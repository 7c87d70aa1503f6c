/** The default folder of `start` in Node. It is named as the other SDKs name theirs, with "-node" at its end. */

import { createHash } from "node:crypto";
import { mkdir, readdir } from "node:fs/promises";
import { homedir } from "node:os";
import { basename, dirname, isAbsolute, join } from "node:path";
import { equal } from "./bytes.js";
import { namedDevice, type Owner, ownerOf } from "./devicelicense.js";
import { MusterError } from "./errors.js";
import { uuidIn } from "./folder.js";

/**
 * The default folder for a license key or a device license. The device code may have come from a client with a license
 * key: then it is the product's folder with that client UUID.
 */
export async function defaultFolder(licenseKey: string, product: string): Promise<string> {
  const uuid = namedDevice(licenseKey);
  const usual = await makeDefaultFolder(ownerOf(licenseKey), product);
  if (!uuid) return usual;
  const prefix = basename(usual).replace(/[^-]+-node$/, "");
  for (const name of await readdir(dirname(usual)).catch(() => [])) {
    const dir = join(dirname(usual), name);
    const found = name.startsWith(prefix) && (await uuidIn(dir));
    if (found && equal(found, uuid)) return dir;
  }
  return usual;
}

/**
 * Makes the folder of a product and a project. Its name does not depend on addresses, passwords or vendor keys, so the
 * device stays the same when they change.
 */
export async function makeDefaultFolder({ organization, project }: Owner, product: string): Promise<string> {
  const hash = createHash("sha256").update(`${product}\0${organization}\0${project}`).digest("hex").slice(0, 16);
  try {
    const dir = join(defaultParent(), `${product.replace(/[^A-Za-z0-9]+/g, "_").slice(0, 32)}-${hash}-node`);
    await mkdir(dir, { recursive: true, mode: 0o700 });
    return dir;
  } catch (cause) {
    const what = `there is no directory for the license state (${(cause as Error).message})`;
    const remedy = "set XDG_STATE_HOME to a directory that this user may write to";
    throw new MusterError("not-kept", what, remedy, "", { cause });
  }
}

/** The folder that has the default folders. */
export const defaultParent = (): string => join(stateHome(), "muster");

/** Where the system's applications keep their state for this user and machine. */
function stateHome(): string {
  const { XDG_STATE_HOME = "", LOCALAPPDATA = "" } = process.env;
  if (isAbsolute(XDG_STATE_HOME)) return XDG_STATE_HOME;
  if (process.platform === "win32" && LOCALAPPDATA) return LOCALAPPDATA;
  if (!isAbsolute(homedir())) throw new Error("the user has no home");
  return join(homedir(), process.platform === "darwin" ? "Library/Application Support" : ".local/state");
}
