import "react-native-get-random-values";
import { start } from "@muster/client";
import storage from "expo-sqlite/kv-store";

/** Call this once, outside of components. It fails if the app has no grant and gets none. */
export async function startLicense(licenseKey, vendorKey, notify) {
  const client = await start(licenseKey, vendorKey, "Reader", {
    storage, applicationId: "com.example.scanner", version: 3, modules: ["QR"],
  });
  for (const kind of ["in-grace", "ended", "used-up"]) client.on(kind, ({ text }) => notify(text));
  return client;
}

/** Call this for each code that the camera reads. It returns whether the code is a new one. */
export async function onCode(client, code) {
  if (client.reason) throw client.reason;
  return client.addCode("QR", code);
}
