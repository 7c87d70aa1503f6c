using System;

namespace Muster
{
    /// <summary>What to do with a directory that comes from another machine.</summary>
    public enum Copied
    {
        /// <summary>Go on as that device: right after a move.</summary>
        Continues,

        /// <summary>Throw a MusterException with Code.COPIED.</summary>
        Fails,

        /// <summary>Become a new device with a seat of its own.</summary>
        IsNew
    }

    /// <summary>
    /// What a client is opened with. The constructor needs Directory, LicenseKey, VendorKey and Product.
    /// Product, Version, Edition, Deployment, Modules and ChargeWay have to match an item of the license.
    /// </summary>
    public sealed class Options
    {
        /// <summary>A directory on a local disk, this application's own. Any number of processes share it.</summary>
        public string Directory { get; set; }

        /// <summary>The string that the operator gives, or a device license: a setting of the application.</summary>
        public string LicenseKey { get; set; }

        /// <summary>The text of the vendor's .key.pub file, built into the application.</summary>
        public string VendorKey { get; set; }

        public string Product { get; set; }

        /// <summary>The product's major version.</summary>
        public int Version { get; set; }

        public string Edition { get; set; }

        /// <summary>browser, mobile, server, desktop or embedded.</summary>
        public string Deployment { get; set; }

        public string[] Modules { get; set; } = Array.Empty<string>();

        /// <summary>As in the license, such as "scan"; without it: any.</summary>
        public string ChargeWay { get; set; }

        /// <summary>An application id for projects that ask for one; default: the process name.</summary>
        public string Validation { get; set; }

        /// <summary>A UUID, or "hard-bound" to derive it from this machine; without it: one that is kept in Directory.</summary>
        public string ClientUuid { get; set; }

        /// <summary>Instances that this device runs, for licenses by instance.</summary>
        public int Instances { get; set; }

        public Copied Copied { get; set; }

        /// <summary>
        /// What people call this device. It goes only to a server whose operator has allowed that. Without it, a client
        /// that is started in one call sends the host name; "" is none.
        /// </summary>
        public string Label { get; set; }

        /// <summary>Whether a client that is started in one call keeps its problems off the standard error.</summary>
        public bool Quiet { get; set; }

        /// <summary>How long Client.Start tries to get a grant: 10 seconds by default and at most.</summary>
        public TimeSpan? StartTimeout { get; set; }

        /// <summary>The day of the application's release, for licenses with updates until a day.</summary>
        public DateTime? Released { get; set; }

        /// <summary>How long Client.Start waits in the server's queue while all seats are taken, up to a day.</summary>
        public TimeSpan? WaitForSeat { get; set; }

        /// <summary>Gets the position in that queue, from 1, when it changes, on the thread that waits.</summary>
        public Action<int> OnPosition { get; set; }

        /// <summary>
        /// The address of the vendor's portal for customers. With it, Client.Start and Client.Check take a text with an
        /// activation code as the license key, or "" for the code that was entered last. On MusterError.BadCode, ask
        /// the user for the code.
        /// </summary>
        public string Portal { get; set; }

        /// <summary>
        /// The person who works with the application, such as Environment.UserName. The seat then belongs to this name,
        /// on any machine. Under a device license it has no effect.
        /// </summary>
        public string User { get; set; }

        /// <summary>
        /// Whether floating and server seats stay taken when a client of Client.Start or a feature ends, until their
        /// grants end. With ClientUuid or User, they always do.
        /// </summary>
        public bool KeepSeat { get; set; }
    }
}
