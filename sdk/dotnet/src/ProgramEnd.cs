using System;
using System.Threading;
#if NET
using System.Collections.Generic;
using System.Runtime.InteropServices;
#endif

namespace Muster
{
    /// <summary>Sends the waiting usage when the program ends.</summary>
    internal static class ProgramEnd
    {
        private static int watching;

        /// <summary>Call it before muster_finish_at_signals, so that the library leaves the signals to .NET.</summary>
        internal static void Watch()
        {
            if (Interlocked.Exchange(ref watching, 1) != 0) return;
            AppDomain.CurrentDomain.ProcessExit += (sender, e) => Try(Native.muster_finish);
            AppDomain.CurrentDomain.UnhandledException += (sender, e) => Try(Native.muster_send_all);
#if NET
            if (OperatingSystem.IsLinux() || OperatingSystem.IsMacOS()) WatchSignals(); // the library does it on Windows
#endif
        }

#if NET
        // A registration ends when it is collected.
        private static readonly List<PosixSignalRegistration> Registrations = new List<PosixSignalRegistration>();

        /// <summary>
        /// Ctrl-C raises no ProcessExit, and from .NET 10 on neither does SIGTERM. Another handler may still cancel the
        /// signal, so the background work goes on.
        /// </summary>
        private static void WatchSignals()
        {
            foreach (var signal in new[] { PosixSignal.SIGTERM, PosixSignal.SIGINT, PosixSignal.SIGHUP })
            {
                Registrations.Add(PosixSignalRegistration.Create(signal, context =>
                {
                    if (!context.Cancel) Try(Native.muster_send_all);
                }));
            }
        }
#endif

        private static void Try(Action send)
        {
            try
            {
                send();
            }
            catch (DllNotFoundException)
            {
                // Start has failed for the same reason, and nothing was counted.
            }
        }
    }
}
