/** Errors and events for the buyer of a hosted license, who has a page and no operator [HOST-4]. */

import { type Code, MusterError, textsOf } from "./errors.js";
import type { Purchase } from "./portal.js";
import {
  BUYER_DEVICE_FREED, BUYER_EXPIRED, BUYER_NO_MODULES, BUYER_NOT_ACCEPTED, BUYER_NOT_ALLOWED, BUYER_OTHER_PRODUCT,
  BUYER_REMEDY, BUYER_REVOKED, BUYER_SEATS_OR_QUOTA, BUYER_SEATS_REMEDY, BUYER_SUSPENDED, BUYER_TOO_MANY_MACHINES,
  QUOTA_USED_UP, SEATS_TAKEN,
} from "./sentences.js";

/** What a device knows for its buyer. */
export interface Buyer {
  /** The address of his page. */
  page: string;
  /** Why the host gives no grant, in his words. */
  refusal: MusterError | undefined;
  /** A call is under way that may bring a better sentence. */
  awaitsWords: boolean;
}

/** These replace the texts of refusals that speak of operators, projects or items. */
const TEXTS: [codes: Code[], what: string][] = [
  [[101, 102, 105, 121, 122, 123], BUYER_NOT_ACCEPTED],
  [[106, 114, 115], BUYER_OTHER_PRODUCT],
  [[104], BUYER_NO_MODULES],
  [[111], BUYER_EXPIRED],
  [[113], BUYER_REVOKED],
  [[131], BUYER_TOO_MANY_MACHINES],
  [[160], BUYER_DEVICE_FREED],
  [[162], BUYER_SUSPENDED],
  [[163], textsOf(126)[0]],
  [[164], BUYER_NOT_ALLOWED],
];

/** Its message is one sentence, without the numbers of the error and the item. */
export const buyerError = (code: Code, what: string, remedy: string, item = "", options?: ErrorOptions): MusterError =>
  Object.assign(new MusterError(code, what, remedy, item, options), { message: `${what}; ${remedy}` });

/** An error whose remedy is the buyer's page. */
export const withPage = (page: string, code: Code, what: string, item = ""): MusterError =>
  buyerError(code, what, (what.startsWith(SEATS_TAKEN) ? BUYER_SEATS_REMEDY : BUYER_REMEDY)(page), item);

/** Rewords a refusal of the host. `knowsWay` says that the device knows what its license counts. */
export function buyerRefusal({ page, counts }: Purchase, error: MusterError, knowsWay: boolean): MusterError {
  const { code, what, item } = error;
  const full = counts === "seats" ? SEATS_TAKEN : BUYER_SEATS_OR_QUOTA;
  const plain = what === QUOTA_USED_UP && !knowsWay && counts !== "uses" ? full : what;
  return withPage(page, code, TEXTS.find(([codes]) => codes.includes(code))?.[1] ?? plain, item);
}

/** Replaces the address of a buyer's page by that of the portal, for a log: the page's address has the code. */
export const hideCode = (text: string): string => text.replace(/\/c\/\w{5}(-\w{5}){4}/g, "");
