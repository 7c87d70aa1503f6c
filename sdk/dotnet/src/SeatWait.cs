using System;
using System.Runtime.InteropServices;
using System.Threading;
using System.Threading.Tasks;

namespace Muster
{
    /// <summary>Follows a check-in or a start that waits for a seat on a thread of the library.</summary>
    internal static class SeatWait
    {
        private const long StepMilliseconds = 100;

        /// <summary>Returns a start's client or a feature, once the seat is granted. An exception ends it.</summary>
        internal static IntPtr Follow(IntPtr wait, Action<int> onPosition, CancellationToken cancellation)
        {
            try
            {
                var progress = new Native.ProgressStruct { Size = Marshal.SizeOf<Native.ProgressStruct>() };
                while (progress.Granted == 0)
                {
                    cancellation.ThrowIfCancellationRequested();
                    Client.Call(error => Native.muster_wait_next(wait, StepMilliseconds, ref progress, error));
                    if (progress.Position > 0) onPosition?.Invoke(progress.Position);
                }
                return progress.Client;
            }
            finally
            {
                Native.muster_wait_close(wait, null);
            }
        }

        /// <summary>Runs a call that may take hours, so it does not get a thread of the pool.</summary>
        internal static Task<T> OnOwnThread<T>(Func<T> call, CancellationToken cancellation) =>
            Task.Factory.StartNew(call, cancellation, TaskCreationOptions.LongRunning, TaskScheduler.Default);
    }
}
