using System;
using System.Threading.Tasks;

namespace Muster
{
    /// <summary>Holds the seat or the tokens of one module, until it is disposed. Client.Feature makes one.</summary>
    public sealed class Feature : IDisposable
#if NET
        , IAsyncDisposable
#endif
    {
        private readonly IntPtr feature;

        internal Feature(IntPtr feature) => this.feature = feature;

        /// <summary>Whether the application may use the module now. It does not contact the server.</summary>
        public bool IsValid => Native.muster_feature_valid(feature, null) == 0;

        /// <summary>Why it is not valid, as Client.Reason. Null while it is valid.</summary>
        public MusterException Reason => Client.ErrorOf(error => Native.muster_feature_valid(feature, error));

        /// <summary>Counts usage of the module.</summary>
        public void Add(long count = 1) => Client.Call(error => Native.muster_feature_add(feature, count, error));

        /// <summary>The same as Add, on the thread pool.</summary>
        public Task AddAsync(long count = 1) => Task.Run(() => Add(count));

        /// <summary>Ends the feature. The last one of its module gives the seat back.</summary>
        public void Dispose() => Native.muster_feature_close(feature, null);

#if NET
        /// <summary>The same as Dispose, on the thread pool.</summary>
        public ValueTask DisposeAsync() => new ValueTask(Task.Run(Dispose));
#endif
    }
}
