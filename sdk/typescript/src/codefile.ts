/** Keeps an activation code in Node: in a private file, which is replaced as a whole. */

import { readFile, rename, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { hex, random } from "./bytes.js";
import type { Shelf } from "./purchase.js";
import { defaultParent, handOver, makeFolder } from "./statehome.js";

/** Without a folder of the application, the files are beside the default folders. */
export function fileShelf(dir: string | undefined): Shelf {
  const folder = () => dir ?? defaultParent();
  return {
    getItem: (name) => readFile(join(folder(), name), "utf8")
      .catch((error: NodeJS.ErrnoException) => (error.code === "ENOENT" ? undefined : Promise.reject(error))),
    async setItem(name, text) {
      const draft = join(folder(), `${name}.${hex(random(8))}`);
      makeFolder(folder());
      try {
        await writeFile(draft, text, { mode: 0o600, flush: true });
        handOver(draft);
        await rename(draft, join(folder(), name));
      } finally {
        await rm(draft, { force: true });
      }
    },
  };
}
