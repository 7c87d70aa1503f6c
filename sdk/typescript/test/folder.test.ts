import { linkSync, mkdirSync, mkdtempSync, readdirSync, rmSync, utimesSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { openFolder } from "../src/folder.js";
import { draftName, holds, release, takeLock } from "../src/lock.js";

const folder = (): string => mkdtempSync(join(tmpdir(), "muster-folder-"));

test("a change that the disk refuses leaves no file", async () => {
  const dir = folder();
  const store = await openFolder(dir);
  const before = readdirSync(dir).length;
  for (let n = 0; n < 3; n++) {
    const refused = store.update(() => {
      rmSync(join(dir, "state.muster"), { recursive: true, force: true });
      mkdirSync(join(dir, "state.muster", "something"), { recursive: true });
    });
    await expect(refused).rejects.toMatchObject({ code: "not-kept" });
    rmSync(join(dir, "state.muster"), { recursive: true });
  }
  expect(readdirSync(dir).filter((name) => name.endsWith(".new"))).toEqual([]);
  expect(readdirSync(dir).length).toBeLessThanOrEqual(before);
});

// Small computers without a clock of their own start with an earlier time after a power cut.
test("a lock of the future is taken over", async () => {
  const dir = folder();
  writeFileSync(join(dir, "lock-1"), "");
  utimesSync(join(dir, "lock-1"), Date.now() / 1000, Date.now() / 1000 + 3600);
  await (await openFolder(dir)).close();
});

test("a lock whose file was deleted shares nothing with the next one of its number", async () => {
  const dir = folder();
  const first = await takeLock(dir);
  rmSync(join(dir, `lock-${first.number}`));
  const second = await takeLock(dir);
  expect(second.number).toBe(first.number);
  expect(draftName(second)).not.toBe(draftName(first));
  await release(first);
  expect([await holds(first), await holds(second), readdirSync(dir)]).toEqual([false, true, ["lock-1"]]);
});

test("a wait for the lock goes on while others take turns", async () => {
  const dir = folder();
  const first = await takeLock(dir);
  let [looks, number] = [0, first.number];
  const now = vi.spyOn(performance, "now").mockImplementation(() => {
    // At each look at the clock, another process has had the lock for 10 seconds.
    if (++looks < 20) linkSync(join(dir, `lock-${first.number}`), join(dir, `lock-${++number}`));
    else writeFileSync(join(dir, `free-${number}`), "");
    return looks * 10_000;
  });
  onTestFinished(() => now.mockRestore());
  expect((await takeLock(dir)).number).toBe(number + 1);
});
