/** Finds an activation code in a pasted text, as the Go package internal/code does [HOST-4]. */

import { lettersOf, readingsOf } from "./word.js";

const SIGNS = "23456789ABCDEFGHJKMNPQRSTUVWXYZ";
const [LENGTH, GROUP] = [25, 5];
/** Soft hyphens and other characters without a width. */
const INVISIBLE = /[\u00ad\u200b-\u200f\u202a-\u202e\u2060-\u206f\ufeff]/g;

/** The code in its usual form. Undefined if the text has no intact one, or two different ones. */
export function findCode(pasted: string): string | undefined {
  const [first, ...others] = readingsOf(pasted).flatMap(candidates).flatMap((letters) => checked(letters) ?? []);
  if (first) return others.every((other) => other === first) ? first : undefined;
  const dashed = pasted.split(/[^A-Za-z\d-]/).find((word) => word.split("-").length >= LENGTH / GROUP);
  return checked(lettersOf(dashed ?? pasted));
}

/** The sum of all signs, each times its place, is a multiple of the number of signs. */
function checked(letters: string): string | undefined {
  const code = letters.toUpperCase();
  if (code.length !== LENGTH) return undefined;
  const values = Array.from(code, (sign) => SIGNS.indexOf(sign));
  const sum = values.reduce((sum, value, i) => sum + (i + 1) * value, 0);
  return values.includes(-1) || sum % SIGNS.length !== 0 ? undefined : code.replace(/.{5}(?=.)/g, "$&-");
}

/**
 * Chains of words in one case, separated only after whole groups or by line breaks. A part of a longer chain is left
 * out: the check sign is too weak to decide alone.
 */
function candidates(text: string): string[] {
  const parts = ` ${text.replace(INVISIBLE, "")} `.split(/([A-Za-z\d]+)/); // gaps at even places, words at odd ones
  const part = (i: number) => parts[i] ?? "";
  const joins = (outer: number, inner: number) => part(outer) === part(inner) && part(inner).trim() === part(inner);
  const found: string[] = [];
  for (let first = 1; first < parts.length; first += 2) {
    let [code, end] = ["", first];
    for (; end < parts.length && code.length < LENGTH; end += 2) {
      if (code.length % GROUP !== 0 && !part(end - 1).includes("\n")) break;
      code += part(end);
    }
    const continued = joins(first - 1, first + 1) && part(first - 2).length === part(first).length;
    const whole = end === first + 2 || !(continued || joins(end - 1, end - 3));
    if (whole && (code === code.toUpperCase() || code === code.toLowerCase())) found.push(code);
  }
  return found;
}
