/**
 * A license on a server of the vendor [HOST-4]. When a call to the host fails, the portal is asked again: it has a new
 * license key, or a sentence for the buyer.
 */

import { type Buyer, buyerError, buyerRefusal } from "./buyer.js";
import type { Device } from "./device.js";
import { type Code, MusterError } from "./errors.js";
import { parseLicenseKey } from "./licensekey.js";
import type { Asking, Portal, Purchase } from "./portal.js";
import type { Keeper } from "./purchase.js";
import { LIMIT_EXCEEDED, SEAT_FREED } from "./reason.js";
import { CALL_TIMEOUT_MS, PORTAL_IDLE_MS, RETRY_MAX_MS } from "./timing.js";

const [REVOKED, SUSPENDED] = [113, 162];
/** These come from a host that serves the license. */
const SERVED = [LIMIT_EXCEEDED, 125, 126, 127, 130, 131, 151, SEAT_FREED, 161, 163, 164];
/** These say nothing against the code. */
export const NO_ROOM: Code[] = [LIMIT_EXCEEDED, 131, 164];

/** "license-key" says that another server answers at the key's address. */
const hostAway = (code: Code): boolean => code === "unreachable" || code === "license-key";
const portalMayHelp = (code: Code): boolean => (typeof code === "number" ? !SERVED.includes(code) : hostAway(code));

export class Hosted implements Buyer {
  refusal: MusterError | undefined;
  awaitsWords = false;
  /** The code was entered since the last check-in. The buyer may have bought an upgrade. */
  entered = false;
  /** The portal's refusal since the last grant. */
  #verdict: MusterError | undefined;
  #replaced: boolean | undefined; // the code, by that refusal
  /** When the portal was asked since the last grant, by the server's clock. The key is the host's error. */
  readonly #asked = new Map<Code, number>();
  #kept: boolean;
  #spent: number;

  /** @param spent milliseconds of the start that fetching the purchase took; undefined for a kept one */
  constructor(readonly portal: Portal, readonly keeper: Keeper, public purchase: Purchase, spent?: number) {
    [this.#kept, this.#spent] = [spent === undefined, spent ?? 0];
  }

  get page(): string {
    return this.purchase.page;
  }

  /**
   * Keeps a code that was entered, unless the host has refused it, as one of another product. The code of a full
   * license is kept: the buyer frees a device, and starts again.
   */
  async keepNew(): Promise<void> {
    if (this.refusal && !NO_ROOM.includes(this.refusal.code)) return;
    if (!this.#kept) await this.keeper.write(this.purchase);
    this.#kept = true;
    await this.keeper.writeEntry();
  }

  /**
   * Stores news. Without any, it only writes back a purchase that was deleted. A code that another program has kept
   * since stays there.
   */
  async #update(news?: Partial<Purchase>): Promise<void> {
    const { code } = Object.assign(this.purchase, news);
    const replaces = (there?: Purchase) => !there || (news !== undefined && there.code === code);
    if (this.#kept && (await this.keeper.read().then(replaces, () => false))) await this.keeper.write(this.purchase);
  }

  /** Forgets what was refused before a new grant. */
  granted(): void {
    [this.refusal, this.#verdict] = [undefined, undefined];
    this.#asked.clear();
  }

  /**
   * Runs work with the host. If that fails, it asks the portal, and runs the work again with a new key. A host that is
   * away gets a third of the time at first, so that the portal has its turn.
   */
  async contact<T>(device: Device, work: () => Promise<T>, asking: Omit<Asking, "timeout">): Promise<T> {
    const time = Math.max(1000, CALL_TIMEOUT_MS - this.#spent);
    const end = performance.now() + time;
    const shortened = asking.patient && this.#mayAsk(device, "unreachable");
    const retry = async (error: unknown) => {
      if (!(error instanceof MusterError) || asking.closing?.aborted) throw error;
      const rekeyed = await this.#askPortal(device, error.code, { ...asking, timeout: time / 3 });
      if (!rekeyed && !(shortened && (error.code === "unreachable" || error.code === "busy"))) throw error;
      return device.link.limited(work, end - performance.now());
    };
    [this.#spent, this.awaitsWords] = [0, true];
    try {
      return await device.link.limited(work, shortened ? time / 3 : time, shortened).catch(retry);
    } catch (error) {
      throw error instanceof MusterError ? await this.#judge(device, error) : error;
    } finally {
      await this.#update();
      this.awaitsWords = false;
    }
  }

  /** The long pause is stored, since it also holds for programs that start often. */
  #mayAsk({ clock, grant, active }: Device, after: Code): boolean {
    const recent = Math.abs(Date.now() - (this.purchase.asked ?? 0)) < PORTAL_IDLE_MS;
    if (hostAway(after) && active && (recent || grant?.borrowed)) return false;
    return Math.abs(clock.now() - (this.#asked.get(after) ?? 0)) >= RETRY_MAX_MS;
  }

  /** Takes over what the portal says of the code, and returns whether it has a new key. */
  async #askPortal(device: Device, after: Code, asking: Asking): Promise<boolean> {
    if (!portalMayHelp(after) || !this.#mayAsk(device, after)) return false;
    this.#asked.set(after, device.clock.now());
    if (hostAway(after)) await this.#update({ asked: Date.now() });
    const { purchase, error, silent, replaced } = await this.portal.ask(this.purchase.code, asking);
    if (!silent) [this.#verdict, this.#replaced] = [error, replaced];
    if (!purchase || purchase.licenseKey === this.purchase.licenseKey) return false;
    device.link.use(parseLicenseKey(purchase.licenseKey));
    await this.#update(purchase);
    return true;
  }

  /**
   * Words an error for the buyer, and ends the grant after a refund, a suspension or a new code. That needs a refusal
   * of the host, since the portal's answer is not signed. Its 113 alone is not enough: a restored host sends it too.
   */
  async #judge(device: Device, error: MusterError): Promise<MusterError> {
    const { code, item } = error;
    const verdict = portalMayHelp(code) ? this.#verdict : undefined;
    const refused = typeof code === "number";
    if (!verdict && !refused) return error;
    const words = verdict
      ? buyerError(verdict.code, verdict.what, verdict.remedy, item)
      : buyerRefusal(this.purchase, error, device.knowsWay);
    if (portalMayHelp(code) || !device.active) this.refusal = words;
    if (refused && (code === SUSPENDED || (verdict && (await this.#withdraws(verdict))))) await device.endGrant();
    return words;
  }

  /** Once another program has kept a new code, the device's grant may be that code's. */
  async #withdraws({ code }: MusterError): Promise<boolean> {
    if (!this.#replaced) return code === SUSPENDED || code === REVOKED;
    const there = await this.keeper.read().catch(() => undefined);
    return !there || there.code === this.purchase.code;
  }
}
