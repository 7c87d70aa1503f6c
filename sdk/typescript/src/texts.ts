// Written by "go test ./client -run TextsOfSDKs -update" from client/errors.go. Do not edit.

/** What each refusal means, and what a person can do next. */
export const TEXTS: Record<number, [what: string, remedy: string]> = {
  100: ["the license server is not serving now", "it is starting, stopping, a standby or out of disk space; try again in a minute, then ask the operator"],
  101: ["the server has no such project", "ask the operator for a current license key"],
  102: ["the session password is wrong", "it was probably changed; ask the operator for a current license key"],
  103: ["the domain is not licensed", "use a licensed domain; the operator can add one to the project, the vendor to the license"],
  104: ["nothing in the project has the modules asked for", "ask for fewer modules, or have the operator import a license with them"],
  105: ["the project id is malformed", "copy the license key again, whole"],
  106: ["the project has no license for this product", "have the operator import one, or use another project's key"],
  107: ["the license does not cover this major version", "use a covered version, or ask the vendor for an upgrade"],
  108: ["the license is for another deployment type", "use it as licensed, or ask the vendor for this type"],
  109: ["the license is for another edition", "use the licensed edition, or ask the vendor for this one"],
  111: ["the license has expired, or does not serve this network", "have the operator import a renewed license file, or connect from a licensed network"],
  112: ["the license is not effective yet", "wait for its start date, or ask the vendor for an earlier one"],
  113: ["the license item is revoked or not valid on this server", "have the operator look at the item's state, or ask the vendor"],
  114: ["this application is not among those allowed by the project", "have the operator add its id or process name to the project"],
  115: ["the project has no license that is charged this way", "leave the charge way open, or have the operator import one"],
  120: ["the license's quota is used up", "have the operator free seats where devices are counted, or get a larger quota from the vendor"],
  121: ["the organization is unknown or has no default project", "ask the operator for a license key with a project"],
  122: ["the project belongs to another organization", "copy the license key again, whole"],
  123: ["neither project nor organization was given", "copy the license key again, whole"],
  124: ["the license needs another one that is missing", "have the operator import the item it depends on"],
  125: ["this release of the application is newer than the license's updates", "use an earlier release, or ask the vendor to extend the updates"],
  126: ["the license does not allow borrowing a seat", "stay in reach of the license server, or ask the vendor for a license that allows it"],
  127: ["the license does not allow borrowing a seat for so long", "choose an earlier day"],
  130: ["more was asked for than the quota", "ask for fewer instances, or raise the quota with the vendor"],
  151: ["this device was copied: another one presents the same identity", "reset one copy's client state, then have the operator clear the device"],
  160: ["the operator freed this device's seat", "check in again"],
  161: ["this device is blocked", "ask the operator of the license server"],
  162: ["the project is disabled", "ask the operator of the license server"],
  163: ["the operator does not allow borrowing seats in this project", "ask the operator of the license server"],
};

export const UNKNOWN: [what: string, remedy: string] = ["the server refused", "ask the operator of the license server"];
