using System;
using System.Diagnostics;
using System.Text;
using System.Threading.Tasks;

namespace Muster
{
    /// <summary>Counts in memory, for thousands of additions a second. Client.CreateAdder makes one.</summary>
    /// <remarks>
    /// It writes its sums each interval, on Flush and Dispose, before its client is released or closed, and when
    /// the process exits. A kill loses at most one interval. Every method may be called from every thread.
    /// </remarks>
    public sealed class Adder : IDisposable
#if NET
        , IAsyncDisposable
#endif
    {
        private readonly ulong adder;
        private readonly Client client; // which closes when it is collected

        internal Adder(ulong adder, Client client)
        {
            this.adder = adder;
            this.client = client;
        }

        /// <summary>Counts usage of a module. Where the license limits unreported usage, it writes at once.</summary>
        public void Add(string module, long count = 1)
        {
            var name = Native.Bytes(module);
            // Room for an error would cost more than the addition.
            if (Native.muster_adder_add(adder, name, count, null) != 0) AddOrThrow(name, count);
            GC.KeepAlive(client);
        }

        private void AddOrThrow(byte[] name, long count) =>
            Client.Call(error => Native.muster_adder_add(adder, name, count, error));

        /// <summary>The same as Client.AddCode, in memory. A client and its adders know the same codes.</summary>
        public bool AddCode(string module, string code) => AddCode(module, Encoding.UTF8.GetBytes(code));

        /// <summary>The same as Client.AddCode, in memory. A client and its adders know the same codes.</summary>
        public bool AddCode(string module, byte[] code)
        {
            var counted = 0;
            var name = Native.Bytes(module);
            var size = (UIntPtr)(code ?? throw new ArgumentNullException(nameof(code))).Length;
            Client.Call(error => Native.muster_adder_add_code(adder, name, code, size, out counted, error));
            return counted != 0;
        }

        /// <summary>Writes the sums. When this returns, all that was added before is on disk.</summary>
        public void Flush() => Client.Call(error => Native.muster_adder_flush(adder, error));

        /// <summary>The same as Flush, on the thread pool.</summary>
        public Task FlushAsync() => Task.Run(() => Flush());

        /// <summary>Writes the sums, and ends the adder. If that fails, the client tries again at its end.</summary>
        public void Dispose()
        {
            var failed = Client.ErrorOf(error => Native.muster_adder_close(adder, error));
            if (failed != null && failed.Code != Code.CLOSED) Trace.TraceWarning("muster: {0}", failed.Message);
        }

#if NET
        /// <summary>The same as Dispose, on the thread pool.</summary>
        public ValueTask DisposeAsync() => new ValueTask(Task.Run(Dispose));
#endif
    }
}
