/**
 * Starts in a default folder that several machines may see, as in a network home [APP-1]. A machine's facts can't tell
 * that from a move, after which the folder has to keep its seat. Simultaneous use and the server's refusal can. In
 * these two cases the machine goes on in a part of the folder, with a client UUID of its own.
 */

import { createHash } from "node:crypto";
import { basename, join } from "node:path";
import { type Claim, takeClaim } from "./claim.js";
import type { Client } from "./client.js";
import { isDiskFull, MusterError } from "./errors.js";
import { machineParts } from "./facts.js";
import { changeFolder, entriesOf, peekState } from "./folder.js";
import { BOUND, SEAT } from "./home.js";
import { machineToBind, markOfParts, sameMachine } from "./machine.js";
import { type ChargeWay, isShortSeat } from "./messages.js";
import type { Options } from "./node.js";
import { originOf } from "./projects.js";
import { isNoRoom } from "./reason.js";
import type { Attempt } from "./start.js";
import { CLONE, type State } from "./state.js";

type Start = (options: Options) => Promise<Client>;

export async function startInHome(options: Options, attempt: Attempt<Options>): Promise<Client> {
  const served = await servedPart(options.dir);
  try {
    return await onSeat({ ...options, dir: served ?? options.dir }, attempt);
  } catch (error) {
    const state = await peekState(options.dir);
    if (served || !state || !needsOwnDevice(error, state)) throw error;
    const dir = await makeBoundPart(options.dir, state);
    return onSeat({ ...options, dir }, (next) => attempt(next, !isNoRoom(error))); // else the time to wait is over
  }
}

/** The bound part in which this machine has got a grant. Its name has the machine's mark. */
async function servedPart(dir: string): Promise<string | undefined> {
  for (const part of await entriesOf(dir, BOUND)) {
    const [digits, home] = [basename(part).slice(BOUND.length), await peekState(dir)];
    if (!home || !/^[\da-f]+$/.test(digits) || !(await peekState(part))?.licenses?.length) continue;
    const mark = BigInt(`0x${digits}`);
    if (sameMachine(mark, markOfParts(home.uuid, machineParts(), mark))) return part;
  }
  return undefined;
}

/**
 * Whether a refusal concerns only the folder's client UUID. That of a clone names no item. Servers of 1.1.0 also refuse
 * an inherited seat whose former project has no room.
 */
function needsOwnDevice(error: unknown, { uuid, inherited }: State): boolean {
  if (isNoRoom(error)) return inherited?.longTerm === true;
  return error instanceof MusterError && error.code === CLONE && error.item !== ""
    && machineToBind(markOfParts(uuid, machineParts())) !== 0n;
}

/** The part's client UUID is derived, so a machine that restores its disk at each boot takes one seat. */
async function makeBoundPart(dir: string, { uuid }: State): Promise<string> {
  const mark = markOfParts(uuid, machineParts()).toString(16);
  const derived = new Uint8Array(createHash("sha256").update(uuid).update(mark).digest().subarray(0, 16));
  await changeFolder(join(dir, BOUND + mark), derived, () => undefined);
  return join(dir, BOUND + mark);
}

/** Learns the charge way from the folder's own grant, and leaves a short seat to the machine that was first. */
async function onSeat(options: Options, start: Start): Promise<Client> {
  const claims = await originOf(options.dir);
  const joined = await joinSeat(options, await takeClaim(claims), start);
  if (joined) return joined;
  const client = await start(options);
  const chargeWay = client.grant?.chargeWay;
  if (!chargeWay || !isShortSeat(chargeWay)) return client;
  const claim = await takeClaim(claims, chargeWay);
  if (claim.seat === 0) return holding(client, claim);
  await client.close(0);
  return inSeat(options, claim, chargeWay, start)
    .catch((error: unknown) => (isDiskFull(error) ? start(options) : Promise.reject(error))); // [APP-6]
}

/** Starts in the part in which this machine works already, if there is one for this application. */
async function joinSeat(options: Options, claim: Claim, start: Start): Promise<Client | undefined> {
  const { seat, chargeWay } = claim;
  if (seat === 0 || !chargeWay || (options.use.chargeWay ?? chargeWay) !== chargeWay) return void claim.drop();
  return inSeat(options, claim, chargeWay, start).catch((error: unknown) => {
    const needsOtherItem = error instanceof MusterError && typeof error.code === "number" && !isNoRoom(error);
    return needsOtherItem || isDiskFull(error) ? undefined : Promise.reject(error);
  });
}

/** A part asks only for one charge way, so it never takes a long-term seat. */
async function inSeat(options: Options, claim: Claim, chargeWay: ChargeWay, start: Start): Promise<Client> {
  try {
    const dir = join(options.dir, SEAT + claim.seat);
    return holding(await start({ ...options, dir, use: { ...options.use, chargeWay } }), claim);
  } catch (error) {
    claim.drop();
    throw error;
  }
}

function holding(client: Client, claim: Claim): Client {
  const close = client.close.bind(client);
  client.close = (wait) => close(wait).finally(claim.drop);
  return client;
}
