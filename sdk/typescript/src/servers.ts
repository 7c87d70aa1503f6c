/**
 * A folder in Node belongs to one license server, since the id of a project is unique only there [APP-2]. Another
 * server gets a folder inside it. That has the same client UUID, under which earlier releases took their seats.
 */

import { join } from "node:path";
import { type Bytes, hex } from "./bytes.js";
import { changeFolder, entriesOf, peekState } from "./folder.js";
import { parseLicenseKey } from "./licensekey.js";

export const SERVER = "server-";
const SERVERS_MAX = 64;

const nameOf = (handshakeKey: Bytes): string => hex(handshakeKey).slice(0, 16);

const serversOf = (licenseKey: string): string[] =>
  parseLicenseKey(licenseKey).addresses.map(({ handshakeKey }) => nameOf(handshakeKey));

/** The servers of a folder. Earlier releases recorded none, but their proofs have the handshake key. */
async function ownersOf(dir: string): Promise<string[]> {
  for (const folder of [dir, ...(await entriesOf(dir, "user-"))]) {
    const state = await peekState(folder);
    const proof = state?.licenses?.at(-1)?.proof;
    if (state?.servers) return state.servers;
    if (proof?.length) return [nameOf(proof.slice(33, 65))];
  }
  return [];
}

/** The existing folder for the server of a license key. */
export async function findServerFolder(dir: string, licenseKey: string): Promise<string | undefined> {
  const servers = serversOf(licenseKey);
  for (const folder of [...(await entriesOf(dir, SERVER)), dir]) {
    if ((await ownersOf(folder)).some((owner) => servers.includes(owner))) return folder;
  }
  return undefined;
}

/** The same, made if it is missing. It records all servers of the key: the nodes of a cluster come and go. */
export async function serverFolder(dir: string, licenseKey: string): Promise<string> {
  const [servers, found] = [serversOf(licenseKey), await findServerFolder(dir, licenseKey)];
  if (found) {
    const known = (await peekState(found))?.servers;
    if (!servers.every((server) => known?.includes(server))) await record(found, servers).catch(() => undefined);
    return found; // also on a full disk
  }
  const owners = await ownersOf(dir);
  const free = owners.length === 0 || owners.some((owner) => servers.includes(owner)); // by a simultaneous start
  if (free && (await record(dir, servers))) return dir;
  const inside = join(dir, `${SERVER}${servers[0]}`);
  await record(inside, servers, (await peekState(dir))?.uuid);
  return inside;
}

/** False: another server's program was first. */
function record(dir: string, servers: string[], uuid?: Bytes): Promise<boolean> {
  return changeFolder(dir, uuid, (s) => {
    if (s.servers && !s.servers.some((server) => servers.includes(server))) return false;
    s.servers = [...new Set([...servers, ...(s.servers ?? [])])].slice(0, SERVERS_MAX);
    return true;
  });
}
