// The component of docs/develop/typescript.md with React in Chromium, against the real server.

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { buildSync } from "esbuild";
import { afterAll, beforeAll, expect, test } from "vitest";
import { Chromium, chromiumPath, ROOT, serveFiles } from "./chromium.js";
import { freePort, Server } from "./server.js";

const COMPONENT = join(ROOT, "examples/react/Scanner.jsx");
const APP = `
  import { StrictMode } from "react";
  import { createRoot } from "react-dom/client";
  import { start } from "@muster/client";
  import { Scanner } from ${JSON.stringify(COMPONENT)};
  const root = createRoot(document.body.appendChild(document.createElement("div")));
  window.start = start;
  window.show = (license) => root.render(<StrictMode><Scanner license={license} /></StrictMode>);`;

let server: Server;
let browser: Chromium | undefined;
beforeAll(async () => {
  server = await Server.start();
});
afterAll(async () => {
  await browser?.close();
  await server?.close();
});

function bundle(): string {
  const home = join(ROOT, "sdk/typescript");
  const alias = { "@muster/client/react": join(home, "dist/react.js") }; // the example lies outside of the package
  return buildSync({
    stdin: { contents: APP, loader: "jsx", resolveDir: home }, bundle: true, write: false, jsx: "automatic", alias,
    nodePaths: [join(home, "node_modules")],
  }).outputFiles[0]!.text;
}

test("the guide shows the example", () => {
  expect(readFileSync(join(ROOT, "docs/develop/typescript.md"), "utf8")).toContain(readFileSync(COMPONENT, "utf8"));
});

test.skipIf(!chromiumPath())("a component follows the start, the counts and the end of a license", async (context) => {
  const port = await freePort();
  const files = serveFiles({ "/app": '<body><script src="/app.js"></script>', "/app.js": bundle() }, port);
  context.onTestFinished(() => void files.close());
  browser = new Chromium();
  const page = await (await browser.start()).newPage();
  const complaints: string[] = [];
  page.on("console", (line) => line.type() === "error" && !line.text().includes("404") && complaints.push(line.text()));
  page.on("pageerror", ({ message }) => complaints.push(message));
  await page.goto(`http://127.0.0.1:${port}/app`);
  const keys = [server.licenseKey, server.vendorKey].map((key) => JSON.stringify(key)).join();
  const shows = async (script: string, text: string) => {
    await page.evaluate(script);
    await expect.poll(() => page.textContent("div")).toContain(text);
  };

  await shows("show(undefined)", "Getting a license");
  await shows(`show(start(${keys}, "OTHER"))`, "the project has no license for “OTHER”");
  await shows(`show(window.license = start(${keys}, "DBR"))`, "Scan (0 not sent)");
  for (let i = 0; i < 3; i++) await page.click("button");
  await shows("", "Scan (3 not sent)");
  await shows("license.then((client) => client.send())", "Scan (0 not sent)");
  await shows("license.then((client) => (show(client), client.release()))", "nothing was granted yet");
  expect([server.uses("scans"), complaints]).toEqual([3, []]);
});
