using System;
using System.Diagnostics;
using System.Runtime.InteropServices;
using System.Threading;

namespace Muster
{
    /// <summary>What has happened. Each kind comes once when its condition begins, also without a server.</summary>
    public enum LicenseEventKind
    {
        /// <summary>A check-in has replaced an earlier grant, or brought one after a loss.</summary>
        Renewed = 1,

        /// <summary>The license has expired, and serves its days of grace.</summary>
        InGrace = 2,

        /// <summary>The grant's time is over, or the device has lost its seat.</summary>
        Ended = 3,

        /// <summary>The device's credit or the license's quota is used up.</summary>
        UsedUp = 4,

        /// <summary>The background work waits for a lost seat. It comes with each new position.</summary>
        Queued = 5
    }

    /// <summary>A change of the license that an application may want to show.</summary>
    public sealed class LicenseEventArgs : EventArgs
    {
        internal LicenseEventArgs(Native.EventStruct e)
        {
            Kind = (LicenseEventKind)e.Kind;
            Text = Native.Text(e.Text);
            Position = e.Position;
        }

        public LicenseEventKind Kind { get; }

        /// <summary>A sentence for people.</summary>
        public string Text { get; }

        /// <summary>Of Queued, from 1.</summary>
        public int Position { get; }

        public override string ToString() => Text;
    }

    /// <summary>The handlers of a client. Their thread begins with the first, and ends with the client.</summary>
    internal sealed class Listeners
    {
        // Mono does not exit while a thread is in native code, even if that is a background thread.
        private static readonly long WaitMilliseconds = Type.GetType("Mono.Runtime") != null ? 200 : 86400000;
        // A handler may be waiting for the thread that closes, as for that of a window.
        private static readonly TimeSpan EndMax = TimeSpan.FromSeconds(5);
        private readonly object guard = new object();
        private EventHandler<LicenseEventArgs> handlers;
        private Thread thread;

        internal void Add(EventHandler<LicenseEventArgs> handler, Client sender, IntPtr client)
        {
            lock (guard)
            {
                handlers += handler;
                if (thread != null) return;
                thread = new Thread(() => Run(sender, client)) { IsBackground = true, Name = "muster events" };
                thread.Start();
            }
        }

        /// <summary>Waits for the end of the thread, after the client was closed.</summary>
        internal void Join()
        {
            Thread reader;
            lock (guard) reader = thread;
            if (reader != Thread.CurrentThread) reader?.Join(EndMax);
        }

        internal void Remove(EventHandler<LicenseEventArgs> handler)
        {
            lock (guard) handlers -= handler;
        }

        private void Run(Client sender, IntPtr client)
        {
            var next = new Native.EventStruct { Size = Marshal.SizeOf<Native.EventStruct>() };
            while (Native.muster_next_event(client, WaitMilliseconds, ref next, null) == 0)
                if (next.Kind != 0) Raise(sender, new LicenseEventArgs(next));
        }

        private void Raise(Client sender, LicenseEventArgs e)
        {
            Delegate[] all;
            lock (guard) all = handlers?.GetInvocationList() ?? Array.Empty<Delegate>();
            foreach (EventHandler<LicenseEventArgs> handler in all)
            {
                try
                {
                    handler(sender, e);
                }
                catch (Exception thrown) // it must not end the process, nor keep the event from other handlers
                {
                    Trace.TraceError("muster: a handler of LicenseChanged failed: {0}", thrown);
                }
            }
        }
    }
}
