import { useLicense } from "@muster/client/react";

export function Scanner({ license }) { // the promise of start(…), made outside of components
  const { client, starting, reason, unsent } = useLicense(license);
  if (starting) return <p>Getting a license…</p>;
  if (reason) return <p role="alert">{reason.message}</p>;
  const scan = () => client.add("QR").catch(({ message }) => alert(message));
  return <button type="button" onClick={scan}>Scan ({unsent} not sent)</button>;
}
