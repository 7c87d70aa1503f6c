/** A device code as a QR code. This is an entry point of its own, so pages that show none do not load it. */

import { encode, renderSVG } from "uqr";

/** A quiet zone of four modules, as the standard asks. */
const SHAPE = { ecc: "M", border: 4 } as const;
const BLACK_ON_WHITE = "\x1b[30;107m";
const PLAIN = "\x1b[0m";

/** What the QR code holds: a link into the vendor's portal if its address is given, else the code alone. */
export const qrContent = (code: string, portal = ""): string =>
  portal ? `${portal.replace(/\/+$/, "")}/device?code=${code}` : code;

/** The QR code as an SVG image, which fills the space that it is given. */
export const qrSvg = (code: string, portal?: string): string => renderSVG(qrContent(code, portal), SHAPE);

/** The QR code as lines for a terminal. They set their own colors, so they scan on dark and light backgrounds. */
export function qrText(code: string, portal?: string): string {
  const { data } = encode(qrContent(code, portal), SHAPE);
  const line = (upper: boolean[], lower: boolean[] = []): string =>
    upper.map((dark, x) => " ▀▄█"[Number(dark) + 2 * Number(lower[x] === true)]).join("");
  return data.flatMap((row, y) => (y % 2 ? [] : `${BLACK_ON_WHITE}${line(row, data[y + 1])}${PLAIN}\n`)).join("");
}
