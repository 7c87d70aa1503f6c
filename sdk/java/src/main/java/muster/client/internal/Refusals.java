// Written by "go test ./client -run TextsOfSDKs -update" from client/errors.go. Do not edit.
package muster.client.internal;

/** What each refusal means, and what a person can do next. The key is the code, plus 100,000 times the cause. */
final class Refusals {
  private Refusals() {}

  static String[] of(int key) {
    switch (key) {
      case 100: return new String[] {"the license server is not serving now",
        "it is starting, stopping, a standby or out of disk space; try again in a minute, then ask the operator"};
      case 101: return new String[] {"the server has no such project",
        "ask the operator for a current license key"};
      case 102: return new String[] {"the session password is wrong",
        "it was probably changed; ask the operator for a current license key"};
      case 103: return new String[] {"the domain is not licensed",
        "use a licensed domain; the operator can add one to the project, the vendor to the license"};
      case 104: return new String[] {"nothing in the project has the modules asked for",
        "ask for fewer modules at once, or have the operator import a license with them"};
      case 105: return new String[] {"the project id is malformed",
        "copy the license key again, whole"};
      case 106: return new String[] {"the project has no license for this product",
        "have the operator import one, or use another project's key"};
      case 107: return new String[] {"the license does not cover this major version",
        "use a covered version, or ask the vendor for an upgrade"};
      case 108: return new String[] {"the license is for another deployment type",
        "use it as licensed, or ask the vendor for this type"};
      case 109: return new String[] {"the license is for another edition",
        "use the licensed edition, or ask the vendor for this one"};
      case 111: return new String[] {"the license has expired, or does not serve this network",
        "have the operator import a renewed license file, or connect from a licensed network"};
      case 112: return new String[] {"the license is not effective yet",
        "wait for its start date, or ask the vendor for an earlier one"};
      case 113: return new String[] {"the license item is revoked or not valid on this server",
        "have the operator look at the item's state, or ask the vendor"};
      case 114: return new String[] {"this application is not among those allowed by the project",
        "have the operator add its id or process name to the project"};
      case 115: return new String[] {"the project has no license that is charged this way",
        "leave the charge way open, or have the operator import one"};
      case 120: return new String[] {"the license's quota is used up",
        "have the operator free seats where devices are counted, or get a larger quota from the vendor"};
      case 121: return new String[] {"the organization is unknown or has no default project",
        "ask the operator for a license key with a project"};
      case 122: return new String[] {"the project belongs to another organization",
        "copy the license key again, whole"};
      case 123: return new String[] {"neither project nor organization was given",
        "copy the license key again, whole"};
      case 124: return new String[] {"the license needs another one that is missing",
        "have the operator import the item it depends on"};
      case 125: return new String[] {"this release of the application is newer than the license's updates",
        "use an earlier release, or ask the vendor to extend the updates"};
      case 126: return new String[] {"the license does not allow borrowing a seat",
        "stay in reach of the license server, or ask the vendor for a license that allows it"};
      case 127: return new String[] {"the license does not allow borrowing a seat for so long",
        "choose an earlier day"};
      case 130: return new String[] {"more was asked for than the quota",
        "ask for fewer instances or modules, or raise the quota with the vendor"};
      case 131: return new String[] {"this user is on too many machines",
        "give the seat back on another machine, or ask the operator to free it"};
      case 151: return new String[] {"this device was copied: another one presents the same identity",
        "reset one copy's client state, then have the operator clear the device"};
      case 160: return new String[] {"the operator freed this device's seat",
        "check in again"};
      case 161: return new String[] {"this device is blocked",
        "ask the operator of the license server"};
      case 162: return new String[] {"the project is disabled",
        "ask the operator of the license server"};
      case 163: return new String[] {"the operator does not allow borrowing seats in this project",
        "ask the operator of the license server"};
      case 164: return new String[] {"this user or device is not on the project's allow list",
        "ask the operator of the license server"};
      case 200120: return new String[] {"the project has reached its cap of {amount}",
        "ask the operator to raise the cap"};
      case 200130: return new String[] {"more was asked for than the project's cap of {amount}",
        "ask for fewer instances or modules, or ask the operator to raise the cap"};
      case 300120: return new String[] {"the rest of the quota is reserved for other projects",
        "ask the operator to lower their unused reserve of {amount}"};
      case 300130: return new String[] {"more was asked for than the reserves of other projects leave",
        "ask for fewer instances or modules, or ask the operator to lower their unused reserve of {amount}"};
      case 400120: return new String[] {"the free seats are kept for devices that wait",
        "wait for a seat, or try again later"};
      case 500120: return new String[] {"no more seats can be borrowed from the quota of {amount}",
        "work without borrowing, or try again when a borrowed seat is returned"};
      case 600120: return new String[] {"the rest of the quota, {amount}, is set aside for other devices",
        "get a larger quota from the vendor"};
      case 700160: return new String[] {"a new revision of the license has ended this grant",
        "check in again, or ask the operator for another license"};
      case 800120: return new String[] {"the seat goes to a waiting device, since it was not used for {amount} minutes",
        "wait for a seat, or try again later"};
      case 900120: return new String[] {"all seats are taken",
        "wait for a seat or tokens, have the operator free seats, or get a larger quota from the vendor"};
      default: return UNKNOWN;
    }
  }

  static final String[] UNKNOWN = {"the server refused", "ask the operator of the license server"};
  static final String[] NEXT_PERIOD = {"; the quota starts again on ", "wait until then, or "};
}
