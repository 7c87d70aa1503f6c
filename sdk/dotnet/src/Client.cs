using System;
using System.Collections.Generic;
using System.Diagnostics;
using System.Globalization;
using System.Text;
using System.Threading;
using System.Threading.Tasks;

namespace Muster
{
    /// <summary>One application on one device.</summary>
    /// <example><code>
    /// var client = Client.Start(licenseKey, VendorKey, "Reader");
    /// client.Add("QR"); // on disk when it returns, counted once
    /// </code></example>
    /// <remarks>
    /// Every method may be called from every thread. Errors are MusterExceptions. Time-outs are 10 seconds unless
    /// given. The async methods work on the thread pool; a cancellation ends the wait, and the call ends with its time-out.
    /// </remarks>
    public sealed class Client : IDisposable
#if NET
        , IAsyncDisposable
#endif
    {
        private readonly ClientHandle handle;
        private readonly Listeners listeners = new Listeners();
        private Action<int> onFeaturePosition;

        private delegate int Opener(ref Native.OptionsStruct options, out IntPtr client, byte[] error);

        /// <summary>Opens the directory, for an application that decides each step. This does not connect.</summary>
        public Client(Options o)
        {
            handle = new ClientHandle(Open(o, Native.muster_open), owns: true);
        }

        private Client(ClientHandle handle) => this.handle = handle;

        /// <summary>
        /// Licenses an application in one call. It checks in unless a stored grant is valid, renews and sends in the
        /// background, and sends what waits when the process exits. The default directory is one of the user for this
        /// product and project. Problems of the background work go to the standard error, and to Problem.
        /// </summary>
        /// <remarks>LicenseKey, VendorKey and Product of the options are not read.</remarks>
        public static Client Start(string licenseKey, string vendorKey, string product, Options options = null) =>
            Start(licenseKey, vendorKey, product, options, CancellationToken.None);

        /// <summary>The same as Start. A cancellation ends it, also while it waits for a seat.</summary>
        public static Client Start(
            string licenseKey, string vendorKey, string product, Options options, CancellationToken cancellation)
        {
            Opener start = (ref Native.OptionsStruct o, out IntPtr made, byte[] error) => Native.muster_wait_start(
                Native.Bytes(licenseKey), Native.Bytes(vendorKey), Native.Bytes(product), ref o, out made, error);
            ProgramEnd.Watch();
            var started = SeatWait.Follow(Open(options ?? new Options(), start), options?.OnPosition, cancellation);
            Native.muster_finish_at_signals();
            return new Client(new ClientHandle(started, owns: false)) { onFeaturePosition = options?.OnPosition };
        }

        /// <summary>The same as Start, on another thread.</summary>
        public static Task<Client> StartAsync(
            string licenseKey, string vendorKey, string product, Options options = null) =>
            StartAsync(licenseKey, vendorKey, product, options, CancellationToken.None);

        /// <summary>The same as Start, on another thread. A cancellation ends it.</summary>
        public static Task<Client> StartAsync(
            string licenseKey, string vendorKey, string product, Options options, CancellationToken cancellation) =>
            SeatWait.OnOwnThread(() => Start(licenseKey, vendorKey, product, options, cancellation), cancellation);

        /// <summary>
        /// The code for a device license of this machine. It needs no key and no network. Give the options of Start.
        /// With the address of the vendor's portal, the QR code is a link to the page that issues the license.
        /// </summary>
        public static DeviceCode MakeDeviceCode(string product, Options options = null, string portal = null) =>
            new DeviceCode(code => CallWith(options ?? new Options(), (o, error) =>
                Native.muster_make_device_code(Native.Bytes(product), ref o, Native.Bytes(portal), code, error)));

        /// <summary>The code for a device license of this client's device.</summary>
        public DeviceCode GetDeviceCode(string portal = null) => new DeviceCode(code =>
            Call(error => Native.muster_get_device_code(handle, Native.Bytes(portal), code, error)));

        /// <summary>
        /// Tests each address of a license key step by step. It takes no seat and counts nothing.
        /// What the options leave out fits any license. A failed step is no exception.
        /// </summary>
        public static Diagnosis Check(string licenseKey, Options options = null, TimeSpan? timeout = null)
        {
            var found = new Native.DiagnosisStruct();
            found.Size = System.Runtime.InteropServices.Marshal.SizeOf<Native.DiagnosisStruct>();
            CallWith(options ?? new Options(), (o, error) =>
                Native.muster_check(Native.Bytes(licenseKey), ref o, Milliseconds(timeout), ref found, error));
            return new Diagnosis(found);
        }

        private static IntPtr Open(Options options, Opener open)
        {
            var client = IntPtr.Zero;
            CallWith(options, (o, error) => open(ref o, out client, error));
            return client;
        }

        private static void CallWith(Options o, Func<Native.OptionsStruct, byte[], int> function)
        {
            using (var texts = new Texts())
            {
                var options = new Native.OptionsStruct
                {
                    Size = System.Runtime.InteropServices.Marshal.SizeOf<Native.OptionsStruct>(), Version = o.Version,
                    Directory = texts.Add(o.Directory), LicenseKey = texts.Add(o.LicenseKey), VendorKey = texts.Add(o.VendorKey),
                    Product = texts.Add(o.Product), Edition = texts.Add(o.Edition), Deployment = texts.Add(o.Deployment),
                    Modules = texts.Add(string.Join(",", o.Modules)), ChargeWay = texts.Add(o.ChargeWay),
                    Validation = texts.Add(o.Validation), ClientUuid = texts.Add(o.ClientUuid),
                    Instances = o.Instances, Copied = (int)o.Copied, Label = texts.Add(o.Label),
                    NoLabel = o.Label == "" ? 1 : 0, Quiet = o.Quiet ? 1 : 0,
                    StartTimeout = Milliseconds(o.StartTimeout), WaitForSeat = Milliseconds(o.WaitForSeat),
                    Portal = texts.Add(o.Portal), User = texts.Add(o.User), KeepSeat = o.KeepSeat ? 1 : 0,
                    Released = texts.Add(o.Released?.ToString("yyyy-MM-dd", CultureInfo.InvariantCulture))
                };
                try
                {
                    Call(error => function(options, error));
                }
                catch (DllNotFoundException e) when (e.Message.Contains("initial-exec TLS"))
                {
                    throw new DllNotFoundException("musl can't load muster into a running program: " +
                        "start the program with the path of libmuster.so in LD_PRELOAD", e);
                }
            }
        }

        /// <summary>Asks the server for a grant.</summary>
        public Grant CheckIn(TimeSpan? timeout = null)
        {
            Call(error => Native.muster_check_in(handle, Milliseconds(timeout), error));
            return Grant;
        }

        /// <summary>
        /// Checks in, and waits in the server's queue while all seats are taken, up to a day. onPosition gets the
        /// position, from 1, when it changes. A cancellation or closing the client ends the wait.
        /// </summary>
        public Grant WaitForSeat(TimeSpan time, Action<int> onPosition = null, TimeSpan? timeout = null,
            CancellationToken cancellation = default(CancellationToken))
        {
            var wait = IntPtr.Zero;
            long waits = Milliseconds(time), reaches = Milliseconds(timeout);
            Call(error => Native.muster_wait_check_in(handle, waits, reaches, out wait, error));
            SeatWait.Follow(wait, onPosition, cancellation);
            return Grant;
        }

        /// <summary>
        /// Takes the seat or the tokens of a module, until the feature or this client is disposed. It asks with the
        /// options of Start, also WaitForSeat. Features of one module share one seat. A module that this client's own
        /// grant has needs no further seat, and a client holds up to 64 others.
        /// </summary>
        public Feature Feature(string module, CancellationToken cancellation = default(CancellationToken))
        {
            var wait = IntPtr.Zero;
            Call(error => Native.muster_wait_feature(handle, Native.Bytes(module), out wait, error));
            return new Feature(SeatWait.Follow(wait, onFeaturePosition, cancellation));
        }

        /// <summary>
        /// Checks in for a seat that the device keeps without contact until a time. Only Release returns it earlier.
        /// A refusal leaves the grant that the client has.
        /// </summary>
        public Grant Borrow(DateTimeOffset until, TimeSpan? timeout = null)
        {
            Call(error => Native.muster_borrow(handle, until.ToUnixTimeSeconds(), Milliseconds(timeout), error));
            return Grant;
        }

#if NET
        /// <summary>Borrows a seat until the end of a day, in UTC.</summary>
        public Grant Borrow(DateOnly lastDay, TimeSpan? timeout = null) =>
            Borrow(new DateTimeOffset(lastDay.AddDays(1), TimeOnly.MinValue, TimeSpan.Zero), timeout);
#endif

        /// <summary>Scans or pages that are left of the quota, or of a device license; null: not known.</summary>
        public long? Remaining
        {
            get
            {
                long uses = -1;
                Call(error => Native.muster_get_remaining(handle, out uses, error));
                return uses < 0 ? (long?)null : uses;
            }
        }

        /// <summary>Whether the application may work now. It does not contact the server, and works offline.</summary>
        public bool IsValid
        {
            get
            {
                try
                {
                    return Native.muster_valid(handle, null) == 0;
                }
                catch (ObjectDisposedException) // closed, maybe by another thread just now
                {
                    return false;
                }
            }
        }

        /// <summary>Why it is not valid: NoGrant, GrantOver, CreditUsed and others. Null while it is valid.</summary>
        public MusterException Reason => ErrorOf(error => Native.muster_valid(handle, error));

        /// <summary>Uses until the device has to reach the server; null where the license has no such limit.</summary>
        public long? Left => State.Left;

        /// <summary>
        /// Raised on a thread of this client. The first handler also gets the events before it, up to 16.
        /// What a handler throws goes to Trace.
        /// </summary>
        public event EventHandler<LicenseEventArgs> LicenseChanged
        {
            add => listeners.Add(value, this, handle.DangerousGetHandle());
            remove => listeners.Remove(value);
        }

        /// <summary>Counts usage of a module, "" for none in particular. It is on disk when this returns, and is counted once.</summary>
        public void Add(string module, long count = 1)
        {
            var name = Native.Bytes(module);
            Call(error => Native.muster_add(handle, name, count, error));
        }

        /// <summary>Counts 1 and returns true, unless the module's code was seen within the last 3 seconds.</summary>
        public bool AddCode(string module, string code) => AddCode(module, Encoding.UTF8.GetBytes(code));

        /// <summary>Counts 1 and returns true, unless the module's code was seen within the last 3 seconds.</summary>
        public bool AddCode(string module, byte[] code)
        {
            var counted = 0;
            var size = (UIntPtr)(code ?? throw new ArgumentNullException(nameof(code))).Length;
            Call(error => Native.muster_add_code(handle, Native.Bytes(module), code, size, out counted, error));
            return counted != 0;
        }

        /// <summary>Makes an adder, which counts in memory and writes each interval: a second by default.</summary>
        public Adder CreateAdder(TimeSpan? interval = null)
        {
            ulong adder = 0;
            ProgramEnd.Watch();
            Call(error => Native.muster_adder_open(handle, Milliseconds(interval), out adder, error));
            Native.muster_finish_at_signals();
            return new Adder(adder, this);
        }

        /// <summary>Sends what was added. Not needed after Start.</summary>
        public void Send(TimeSpan? timeout = null) => Call(error => Native.muster_send(handle, Milliseconds(timeout), error));

        /// <summary>Renews the grant and sends usage in the background from now on. Problem tells what fails.</summary>
        public void Start() => Call(error => Native.muster_start(handle, error));

        /// <summary>Takes the oldest problem of the background work that was not read yet, or null.</summary>
        public MusterException Problem()
        {
            if (handle.IsClosed) return null;
            var error = Native.NewError();
            try
            {
                if (Native.muster_problem(handle, error) == 0) return null;
            }
            catch (ObjectDisposedException) // closed by another thread just now
            {
                return null;
            }
            var problem = Native.Exception(error);
            return problem.Code == Code.CLOSED || problem.Code == Code.FORKED ? null : problem;
        }

        /// <summary>Sends what was added, and gives the device's seat back.</summary>
        public void Release(TimeSpan? timeout = null) => Call(error => Native.muster_release(handle, Milliseconds(timeout), error));

        /// <summary>Sends for at most this long, zero not at all, and closes. An exception says that usage waits for the next run.</summary>
        public void Close(TimeSpan sending)
        {
            var time = Milliseconds(sending);
            Close(time == DefaultClose ? time + 1 : time); // a time that was given is kept in full
        }

        // The milliseconds that muster_close takes for its default.
        private const long DefaultClose = 5000;

        private void Close(long sending)
        {
            if (handle.IsClosed) return;
            try
            {
                Call(error => handle.End(sending, error));
            }
            finally
            {
                listeners.Join();
            }
        }

        /// <summary>
        /// Sends for at most 5 seconds, and closes. What could not be sent goes out in the next run. After Start, the
        /// device's last program gives floating and server seats back, unless they are borrowed: see Options.KeepSeat.
        /// </summary>
        public void Dispose()
        {
            if (handle.IsClosed) return;
            try
            {
                Close(DefaultClose);
            }
            catch (MusterException unsent)
            {
                Trace.TraceWarning("muster: usage is kept on disk for the next run: {0}", unsent.Message);
            }
        }

#if NET
        /// <summary>The same as Dispose, on the thread pool.</summary>
        public ValueTask DisposeAsync() => new ValueTask(Task.Run(Dispose));
#endif

        public Task<Grant> CheckInAsync(TimeSpan? timeout = null, CancellationToken cancellation = default(CancellationToken)) =>
            Wait(() => CheckIn(timeout), cancellation);

        public Task<Grant> WaitForSeatAsync(TimeSpan time, Action<int> onPosition = null, TimeSpan? timeout = null,
            CancellationToken cancellation = default(CancellationToken)) =>
            SeatWait.OnOwnThread(() => WaitForSeat(time, onPosition, timeout, cancellation), cancellation);

        public Task<Feature> FeatureAsync(
            string module, CancellationToken cancellation = default(CancellationToken)) =>
            SeatWait.OnOwnThread(() => Feature(module, cancellation), cancellation);

        public Task<Grant> BorrowAsync(DateTimeOffset until, TimeSpan? timeout = null,
            CancellationToken cancellation = default(CancellationToken)) =>
            Wait(() => Borrow(until, timeout), cancellation);

        public Task AddAsync(string module, long count = 1) => Task.Run(() => Add(module, count));

        public Task<bool> AddCodeAsync(string module, string code) => Task.Run(() => AddCode(module, code));

        public Task<bool> AddCodeAsync(string module, byte[] code) => Task.Run(() => AddCode(module, code));

        public Task SendAsync(TimeSpan? timeout = null, CancellationToken cancellation = default(CancellationToken)) =>
            Wait(() => { Send(timeout); return true; }, cancellation);

        public Task ReleaseAsync(TimeSpan? timeout = null, CancellationToken cancellation = default(CancellationToken)) =>
            Wait(() => { Release(timeout); return true; }, cancellation);

        /// <summary>The last grant, also one that is over.</summary>
        public Grant Grant
        {
            get
            {
                var grant = new Native.GrantStruct { Size = System.Runtime.InteropServices.Marshal.SizeOf<Native.GrantStruct>() };
                Call(error => Native.muster_get_grant(handle, ref grant, error));
                var modules = new string[grant.Modules];
                var name = new byte[256];
                for (uint i = 0; i < modules.Length; i++)
                {
                    Call(error => Native.muster_module(handle, i, name, (UIntPtr)name.Length, error));
                    modules[i] = Native.Text(name);
                }
                return new Grant(grant, modules, ReadValues(grant.Values));
            }
        }

        private Dictionary<string, string> ReadValues(int count)
        {
            var values = new Dictionary<string, string>();
            var value = new Native.ValueStruct();
            value.Size = System.Runtime.InteropServices.Marshal.SizeOf<Native.ValueStruct>();
            for (uint i = 0; i < count; i++)
            {
                Call(error => Native.muster_get_value(handle, i, ref value, error));
                values[Native.Text(value.Name)] = Native.Text(value.Text);
            }
            return values;
        }

        /// <summary>What is known without asking the server.</summary>
        public State State
        {
            get
            {
                var state = new Native.StateStruct { Size = System.Runtime.InteropServices.Marshal.SizeOf<Native.StateStruct>() };
                Call(error => Native.muster_get_state(handle, ref state, error));
                return new State(state);
            }
        }

        /// <summary>The version of the native library.</summary>
        public static string LibraryVersion => Native.Text(Native.muster_version());

        internal static void Call(Func<byte[], int> function)
        {
            var error = ErrorOf(function);
            if (error != null) throw error;
        }

        internal static MusterException ErrorOf(Func<byte[], int> function)
        {
            var error = Native.NewError();
            try
            {
                return function(error) == 0 ? null : Native.Exception(error);
            }
            catch (ObjectDisposedException)
            {
                return new MusterException(Code.CLOSED, "this client was closed", "open a new client", "");
            }
        }

        private static long Milliseconds(TimeSpan? timeout) => timeout.HasValue ? (long)timeout.Value.TotalMilliseconds : 0;

        private static async Task<T> Wait<T>(Func<T> call, CancellationToken cancellation)
        {
            var work = Task.Run(call, cancellation);
            var cancelled = new TaskCompletionSource<T>();
            using (cancellation.Register(() => cancelled.TrySetCanceled(cancellation)))
            {
                var first = await Task.WhenAny(work, cancelled.Task).ConfigureAwait(false);
                if (first != work) _ = work.ContinueWith(late => late.Exception, TaskContinuationOptions.OnlyOnFaulted); // no caller gets its error
                return await first.ConfigureAwait(false);
            }
        }
    }
}
