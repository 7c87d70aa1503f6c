/**
 * A default folder in Node and its siblings, which are those of the product's other projects. Usage belongs to the
 * project under which it was made. But the key of another project takes no second seat [APP-2]: a new folder inherits
 * the device from a sibling. Existing folders keep their devices.
 */

import { basename, join, relative } from "node:path";
import { type Bytes, equal } from "./bytes.js";
import { fileShelf } from "./codefile.js";
import { machineParts } from "./facts.js";
import { changeFolder, peekState } from "./folder.js";
import { peek } from "./grant.js";
import { foldersBeside, nameOf } from "./home.js";
import { parseLicenseKey } from "./licensekey.js";
import { fileBoard } from "./lock.js";
import { markOfParts, sameMachine } from "./machine.js";
import { isLongSeat, isShortSeat } from "./messages.js";
import type { Options } from "./node.js";
import type { Twins } from "./platform.js";
import { Presence } from "./presence.js";
import { findServerFolder } from "./servers.js";
import { loseSeat, type State } from "./state.js";
import { belowDefaultParent } from "./statehome.js";

const KEY = "key";
/** Salts the mark in that file. */
const NO_UUID = new Uint8Array(16);

/** The file with a folder's license key, and the mark of the machine that used it last. */
interface Kept {
  licenseKey?: string;
  machine?: string;
}

/** A sibling's folder for the same server. */
interface Sibling extends Kept {
  home: string;
  dir: string;
  state: State;
}

const keptIn = (dir: string): Promise<Kept> =>
  Promise.resolve(fileShelf(dir).getItem(KEY)).then((text) => {
    const kept = JSON.parse(String(text));
    parseLicenseKey(kept.licenseKey); // throws if the file is damaged
    return { licenseKey: kept.licenseKey, machine: String(BigInt(kept.machine)) };
  }).catch(() => ({}));

/** A hosted license has none: each is a purchase of its own. */
async function siblingsOf({ home: own, licenseKey, hosted, mayMove }: Options): Promise<Sibling[]> {
  const siblings: Sibling[] = [];
  for (const home of own && !hosted && !mayMove ? await foldersBeside(own) : []) {
    const dir = home !== own && (await findServerFolder(home, licenseKey));
    const state = dir && (await peekState(dir));
    if (state) siblings.push({ home, dir, state, ...(await keptIn(dir)) });
  }
  return siblings;
}

/** Gives a new folder the device of the sibling with the longest seat. It takes no grant and no stream. */
export async function inherit(options: Options): Promise<void> {
  if (await peekState(options.dir)) return;
  const seats = (await siblingsOf(options)).filter(usedHere).flatMap((sibling) => seatsOf(sibling, options));
  const [best] = seats.sort((a, b) => Number(b.longTerm) - Number(a.longTerm) || b.until - a.until);
  if (!best) return;
  const { state: { uuid, deviceKey }, longTerm } = best;
  const from = relative(options.dir, await originOf(best.dir));
  await changeFolder(options.dir, uuid, (s) => {
    if (equal(s.uuid, uuid)) [s.deviceKey, s.inherited] = [s.deviceKey || deviceKey, { from, longTerm }];
  });
}

/** Earlier releases kept no mark, apart from that in a bound grant. */
function usedHere({ machine, state }: Sibling): boolean {
  const bound = peek(state.licenses?.at(-1)?.grant ?? new Uint8Array(0)).machine;
  const [salt, mark] = machine ? [NO_UUID, BigInt(machine)] : [state.uuid, bound];
  return sameMachine(mark, markOfParts(salt, machineParts(), mark));
}

/** The seats that a sibling has of this product and organization. */
function seatsOf({ dir, state }: Sibling, { licenseKey, use }: Options) {
  const { organization } = parseLicenseKey(licenseKey);
  return (state.licenses ?? []).flatMap(({ of, grant }) => {
    const [{ chargeWay, activeUntil }, [project, { product }]] = [peek(grant), JSON.parse(of)];
    const isSeat = chargeWay !== undefined && (isShortSeat(chargeWay) || isLongSeat(chargeWay));
    const ours = product === use.product && project.startsWith(`${organization}/`);
    return isSeat && ours ? [{ dir, state, longTerm: isLongSeat(chargeWay), until: activeUntil }] : [];
  });
}

/** The folder that drew the client UUID, while it exists. */
export async function originOf(dir: string): Promise<string> {
  const state = await peekState(dir);
  if (!state?.inherited) return dir;
  const from = join(dir, state.inherited.from);
  const there = belowDefaultParent(from) && (await peekState(from));
  return there && equal(there.uuid, state.uuid) ? from : dir;
}

/** Lets the programs of other projects send this folder's usage. Without the file, it waits for its own key. */
export async function keepKey({ dir, licenseKey }: Options): Promise<void> {
  const text = JSON.stringify({ licenseKey, machine: String(markOfParts(NO_UUID, machineParts())) });
  if (JSON.stringify(await keptIn(dir)) !== text) await writeKey(dir, text);
}

/** Forgets a key that the server has refused. */
export const forgetKey = (dir: string): Promise<void> => writeKey(dir, "");

const writeKey = (dir: string, text: string): Promise<void> =>
  Promise.resolve(fileShelf(dir).setItem(KEY, text)).then(() => undefined, () => undefined);

/** Options that send the usage of siblings. Under this program's key, the server could charge the wrong project. */
export async function siblingOptions(options: Options): Promise<Options[]> {
  return (await siblingsOf(options)).flatMap(({ home, dir, licenseKey }) => {
    const ours = licenseKey && basename(home) === nameOf(parseLicenseKey(licenseKey), options.use.product);
    return ours ? [{ ...options, dir, licenseKey, addressesOf: options.licenseKey }] : [];
  });
}

export function twinsOf(options: Options): Twins {
  const twins = async (uuid: Bytes) => (await siblingsOf(options)).filter(({ state }) => equal(state.uuid, uuid));
  return {
    async hold(uuid, item, now) {
      for (const { dir, state } of await twins(uuid)) {
        const lent = state.licenses?.some((l) => l.item === item && peek(l.grant).borrowedUntil > now);
        if (lent || (await new Presence(uuid, fileBoard(dir)).anyRuns(item, now))) return true;
      }
      return false;
    },
    async endGrants(uuid, item) {
      for (const { dir } of await twins(uuid)) await changeFolder(dir, uuid, (s) => loseSeat(s, item));
    },
  };
}
