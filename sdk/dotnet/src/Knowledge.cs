using System;
using System.Collections.Generic;

namespace Muster
{
    /// <summary>What the application was granted. Times are those of the server's clock.</summary>
    public sealed class Grant
    {
        internal Grant(Native.GrantStruct g, IReadOnlyList<string> modules, IReadOnlyDictionary<string, string> values)
        {
            Project = Native.Text(g.Project);
            LicenseId = Native.Text(g.LicenseId);
            ItemId = Native.Text(g.ItemId);
            ChargeWay = Native.Text(g.ChargeWay);
            Modules = modules;
            Issued = DateTimeOffset.FromUnixTimeSeconds(g.Issued);
            ActiveUntil = DateTimeOffset.FromUnixTimeSeconds(g.ActiveUntil);
            Instances = g.Instances;
            InGrace = g.InGrace != 0;
            Expires = g.Expires == 0 ? (DateTimeOffset?)null : DateTimeOffset.FromUnixTimeSeconds(g.Expires);
            GraceUntil = g.Expires == 0 ? (DateTimeOffset?)null : DateTimeOffset.FromUnixTimeSeconds(g.GraceUntil);
            Quota = g.Quota;
            Edition = Native.Text(g.Edition);
            Values = values;
            if (g.UpdatesUntil != 0) UpdatesUntil = DateTimeOffset.FromUnixTimeSeconds(g.UpdatesUntil);
            if (g.BorrowSeconds != 0) BorrowFor = TimeSpan.FromSeconds(g.BorrowSeconds);
            Every = Native.Text(g.Every);
            Borrowed = g.Borrowed != 0;
            DeviceLicense = g.DeviceLicense != 0;
        }

        public string Project { get; }
        public string LicenseId { get; }
        public string ItemId { get; }
        public string ChargeWay { get; }
        public IReadOnlyList<string> Modules { get; }
        public DateTimeOffset Issued { get; }

        /// <summary>The grant ends here.</summary>
        public DateTimeOffset ActiveUntil { get; }

        public int Instances { get; }

        /// <summary>The license has expired, and serves its days of grace.</summary>
        public bool InGrace { get; }

        /// <summary>The license ends here, and its grace begins; null: it has no end.</summary>
        public DateTimeOffset? Expires { get; }

        /// <summary>Its grace ends here; null: it has no end.</summary>
        public DateTimeOffset? GraceUntil { get; }

        /// <summary>Of the license item, for all devices.</summary>
        public ulong Quota { get; }

        /// <summary>Of the license item; "": any.</summary>
        public string Edition { get; }

        /// <summary>The vendor's own values, such as MaxCores=16.</summary>
        public IReadOnlyDictionary<string, string> Values { get; }

        /// <summary>Releases of the application from this time on are not covered; null: all are.</summary>
        public DateTimeOffset? UpdatesUntil { get; }

        /// <summary>For how long a seat can be borrowed; null: it can't.</summary>
        public TimeSpan? BorrowFor { get; }

        /// <summary>"month" or "year" if the quota starts again, else "".</summary>
        public string Every { get; }

        /// <summary>The seat is borrowed until ActiveUntil.</summary>
        public bool Borrowed { get; }

        /// <summary>This is the grant of a device license.</summary>
        public bool DeviceLicense { get; }
    }

    /// <summary>What is known without asking the server.</summary>
    public sealed class State
    {
        internal State(Native.StateStruct s)
        {
            ClientUuid = Native.Text(s.ClientUuid);
            Now = DateTimeOffset.FromUnixTimeMilliseconds(s.Now);
            RenewAt = s.RenewAt == 0 ? (DateTimeOffset?)null : DateTimeOffset.FromUnixTimeMilliseconds(s.RenewAt);
            Unsent = s.Unsent;
            Damaged = Native.Text(s.Damaged);
            Left = s.Limited == 0 ? (long?)null : (long)s.Left;
        }

        /// <summary>What the operator's list of devices shows.</summary>
        public string ClientUuid { get; }

        /// <summary>By the server's clock.</summary>
        public DateTimeOffset Now { get; }

        /// <summary>When to check in again; null: now.</summary>
        public DateTimeOffset? RenewAt { get; }

        /// <summary>Uses that the server has not acknowledged yet.</summary>
        public ulong Unsent { get; }

        /// <summary>Files that were found damaged and set aside; "" is the rule.</summary>
        public string Damaged { get; }

        /// <summary>See <see cref="Client.Left"/>.</summary>
        public long? Left { get; }
    }
}
