using System;
using System.Diagnostics;
using System.IO;
using System.Linq;
using System.Threading;
using System.Threading.Tasks;
using NUnit.Framework;

namespace Muster.Tests
{
    /// <summary>The client with a real server.</summary>
    [TestFixture]
    public class ClientTest
    {
        private Server server;
        private string home;

        [SetUp]
        public void Start()
        {
            server = new Server();
            home = Path.Combine(Path.GetTempPath(), "muster-dotnet-" + Guid.NewGuid());
        }

        [TearDown]
        public void Stop()
        {
            server.Dispose();
            if (Directory.Exists(home)) Directory.Delete(home, true);
        }

        private static MusterException Refused(Code code, TestDelegate call)
        {
            var error = Assert.Throws<MusterException>(call);
            Assert.AreEqual(code, error.Code, error.Message);
            Assert.AreEqual(error.Text + ": " + error.Remedy, error.Message);
            return error;
        }

        [Test]
        public void Application()
        {
            for (var run = 0; run < 2; run++)
            {
                using (var client = new Client(server.Reader(home)))
                {
                    Assert.AreEqual(run == 1, client.IsValid, "a grant outlives its run");
                    if (!client.IsValid) client.CheckIn();
                    client.Start();
                    client.Add("QR", 3);
                    client.Add("");
                    Assert.IsNull(client.Problem());
                }
            }
            Assert.AreEqual(8, server.Uses);
        }

        [Test]
        public void WhatAClientKnows()
        {
            using (var client = new Client(server.Reader(Path.Combine(home, "Größe 漢字"))))
            {
                var grant = client.CheckIn(TimeSpan.FromSeconds(60));
                CollectionAssert.AreEqual(new[] { "1D", "QR", "PDF417" }, grant.Modules);
                Assert.AreEqual("1001/scans/scan", grant.LicenseId + "/" + grant.ItemId + "/" + grant.ChargeWay);
                Assert.IsTrue(grant.Issued < DateTimeOffset.UtcNow.AddMinutes(1) && grant.ActiveUntil > DateTimeOffset.UtcNow);
                client.Add("QR", 5);
                var state = client.State;
                Assert.AreEqual(5, state.Unsent);
                Assert.AreEqual("", state.Damaged);
                Assert.AreEqual(36, state.ClientUuid.Length);
                Assert.IsTrue(state.RenewAt > grant.Issued);
                Assert.IsNotEmpty(Client.LibraryVersion);
            }
        }

        [Test]
        public void BadInput()
        {
            Refused(Code.BAD_OPTION, () => new Client(new Options()));
            Refused(Code.BAD_DIRECTORY, () => new Client(server.Reader("/dev/null/x")));
            var options = server.Reader(home);
            options.LicenseKey = "muster1x";
            Refused(Code.BAD_LICENSE_KEY, () => new Client(options));
            var client = new Client(server.Reader(home));
            Refused(Code.NO_GRANT, () => client.Add("QR"));
            Refused(Code.BAD_TIMEOUT, () => client.CheckIn(TimeSpan.FromSeconds(-1)));
            client.CheckIn();
            foreach (var count in new[] { 0, -1, (1L << 30) + 1, long.MinValue, long.MaxValue })
                Refused(Code.BAD_COUNT, () => client.Add("QR", count));
            Refused(Code.NO_SUCH_MODULE, () => client.Add("Größe"));
            Assert.Throws<ArgumentException>(() => client.Add("QR\0"));
            client.Dispose();
            client.Dispose();
            Refused(Code.CLOSED, () => client.Add("QR"));
            Assert.IsFalse(client.IsValid);
        }

        [Test]
        public void Async()
        {
            using (var client = new Client(server.Reader(home)))
            {
                client.CheckInAsync().Wait();
                Task.WhenAll(Enumerable.Range(0, 10).Select(n => client.AddAsync("QR"))).Wait();
                client.SendAsync().Wait();
                Assert.AreEqual(10, server.Uses);
                server.Ask("suspend");
                var soon = new CancellationTokenSource(50);
                var cancelled = Assert.Throws<AggregateException>(() => client.CheckInAsync(TimeSpan.FromSeconds(3), soon.Token).Wait());
                Assert.IsInstanceOf<TaskCanceledException>(cancelled.InnerException);
            }
        }

        [Test]
        public void ClosingEndsCalls()
        {
            var client = new Client(server.Reader(home));
            server.Ask("suspend");
            var call = Task.Run(() => Refused(Code.CLOSED, () => client.CheckIn(TimeSpan.FromHours(1))));
            Thread.Sleep(200);
            client.Close(TimeSpan.Zero);
            Assert.IsTrue(call.Wait(TimeSpan.FromSeconds(30)), "the call goes on");
            using (new Client(server.Reader(home))) { } // the directory is free
        }

        /// <summary>The runtime stops threads and finds null references by signals. The library must not mind.</summary>
        [Test]
        public void BesideTheSignalsOfTheRuntime()
        {
            const int threads = 16, rounds = 10;
            var faults = 0;
            using (var client = new Client(server.Reader(home)))
            {
                client.CheckIn();
                client.Start();
                var work = Enumerable.Range(0, threads).Select(n => Task.Factory.StartNew(() =>
                {
                    for (var i = 0; i < rounds; i++)
                    {
                        client.Add("QR");
                        for (var k = 0; k < 50; k++)
                        {
                            try
                            {
                                LengthOf(null);
                            }
                            catch (NullReferenceException)
                            {
                                Interlocked.Increment(ref faults);
                            }
                        }
                        GC.Collect();
                        Assert.IsTrue(client.IsValid);
                    }
                }, TaskCreationOptions.LongRunning)).ToArray();
                Task.WaitAll(work);
            }
            Assert.AreEqual(threads * rounds * 50, faults);
            Assert.AreEqual(threads * rounds, server.Uses);
        }

        private static int LengthOf(string text) => text.Length;

        [Test]
        public void ForgottenClients()
        {
            for (var n = 0; n < 20; n++)
            {
                Forget();
                GC.Collect();
                GC.WaitForPendingFinalizers();
            }
        }

        private void Forget() => new Client(server.Reader(home));

        [Test]
        public void Check()
        {
            var sound = Client.Check(server.LicenseKey);
            Assert.IsTrue(sound.Ok && sound.Report.Contains("passed   handshake")
                && sound.Report.Contains(sound.Summary), sound.Report);
            var other = Client.Check(server.LicenseKey, new Options { Product = "Other" });
            Assert.AreEqual("False project PRODUCT_MISMATCH", $"{other.Ok} {other.Step} {other.Code}");
            StringAssert.Contains($"What helps: {other.Remedy}\n", other.Report);
            Refused(Code.BAD_LICENSE_KEY, () => Client.Check("nonsense"));
        }

        [Test]
        public void StartedClientOutlivesItsLastReference()
        {
            StartAndForget();
            GC.Collect();
            GC.WaitForPendingFinalizers();
            Native.muster_finish(); // as the end of the process does
            Assert.AreEqual(3, server.Uses);
            Refused(Code.PRODUCT_MISMATCH,
                () => Client.Start(server.LicenseKey, server.VendorKey, "Other", server.Reader(home)));
        }

        /// <summary>Windows has no exit handler of the library, so .NET has to send before that one runs.</summary>
        [Test]
        public void ProcessExitSends()
        {
            var program = Path.Combine(TestContext.CurrentContext.TestDirectory, "exit.exe");
            var start = new ProcessStartInfo("mono", $"{program} {home} {server.LicenseKey}")
                { UseShellExecute = false, RedirectStandardOutput = true };
            start.EnvironmentVariables["VENDOR_KEY"] = server.VendorKey;
            using (var exit = Process.Start(start))
                Assert.AreEqual("unsent: 0", exit.StandardOutput.ReadToEnd());
            Assert.AreEqual(3, server.Uses);
        }

        /// <summary>On a thread of its own, so that no stack holds the client.</summary>
        private void StartAndForget()
        {
            var thread = new Thread(() =>
                Client.Start(server.LicenseKey, server.VendorKey, "Reader", server.Reader(home)).Add("QR", 3));
            thread.Start();
            thread.Join();
        }

        /// <summary>The example of the manual runs.</summary>
        [Test]
        public void Example()
        {
            Directory.CreateDirectory(home);
            File.WriteAllText(Path.Combine(home, "vendor.key.pub"), server.VendorKey);
            var program = Path.Combine(TestContext.CurrentContext.TestDirectory, "reader.exe");
            var start = new ProcessStartInfo("mono", program + " 4") { WorkingDirectory = home, UseShellExecute = false, RedirectStandardOutput = true };
            start.EnvironmentVariables["LICENSE_KEY"] = server.LicenseKey;
            using (var reader = Process.Start(start))
                Assert.AreEqual("licensed by 1001/scans\n4 scans counted\n", reader.StandardOutput.ReadToEnd());
            Assert.AreEqual(4, server.Uses);
        }

        [Test]
        public void ReasonAndEvents()
        {
            var options = server.Reader(home);
            options.LicenseKey = server.Ask("credit 2");
            using (var client = new Client(options))
            {
                Assert.AreEqual(MusterError.NoGrant, client.Reason.Error);
                var grant = client.CheckIn();
                Assert.IsTrue(client.Reason == null && client.Left == 2 && grant.Quota == 1000);
                Assert.AreEqual(int.Parse(server.Ask("last-year")) + 1, grant.Expires.Value.Year);
                Assert.IsTrue(grant.GraceUntil > grant.Expires);
                var told = new TaskCompletionSource<LicenseEventArgs>();
                EventHandler<LicenseEventArgs> removed = (sender, e) => told.SetCanceled();
                client.LicenseChanged += (sender, e) => throw new InvalidOperationException();
                client.LicenseChanged += removed;
                client.LicenseChanged += (sender, e) => told.SetResult(sender == client ? e : null);
                client.LicenseChanged -= removed;
                client.Add("", 2);
                Assert.IsTrue(told.Task.Wait(60000));
                Assert.AreEqual(LicenseEventKind.UsedUp, told.Task.Result.Kind);
                Assert.AreEqual(MusterError.CreditUsed, client.Reason.Error);
            }
        }

        [Test]
        public void AdderOfManyThreads()
        {
            Adder adder;
            using (var client = new Client(server.Reader(home)))
            {
                client.CheckIn();
                adder = client.CreateAdder(TimeSpan.FromMilliseconds(1));
                Parallel.For(0, 200000, i => adder.Add(i % 2 == 0 ? "QR" : "1D"));
                Assert.IsTrue(adder.AddCode("QR", "a") && !client.AddCode("QR", new byte[] { 97 }));
                Refused(Code.BAD_COUNT, () => adder.Add("QR", 0));
                adder.Flush();
                Assert.AreEqual(200001, client.State.Unsent);
            }
            Refused(Code.CLOSED, () => adder.Add("QR"));
            adder.Dispose();
            Assert.AreEqual(200001, server.Uses);
        }

        [Test]
        public void CameraExample()
        {
            Directory.CreateDirectory(home);
            File.WriteAllText(Path.Combine(home, "vendor.key.pub"), server.VendorKey);
            var program = Path.Combine(Path.GetDirectoryName(Server.Program), "camera.exe");
            var start = new ProcessStartInfo("mono", program + " a a b")
                { UseShellExecute = false, RedirectStandardOutput = true, WorkingDirectory = home };
            start.EnvironmentVariables["LICENSE_KEY"] = server.LicenseKey;
            start.EnvironmentVariables["XDG_STATE_HOME"] = home;
            using (var camera = Process.Start(start))
            {
                var ended = camera.WaitForExit(60000);
                if (!ended) camera.Kill();
                Assert.IsTrue(ended, "the thread for events keeps the program from ending");
                Assert.AreEqual("new: a\nnew: b\n", camera.StandardOutput.ReadToEnd());
            }
            Assert.AreEqual(3 + 2, server.Uses);
        }

        [Test]
        public void CodesHaveTheNamesOfTheLibrary()
        {
            for (var number = 0; number < 300; number++)
            {
                var name = Native.Text(Native.muster_code_name(number));
                Assert.AreEqual(name, Enum.IsDefined(typeof(Code), number) ? ((Code)number).ToString() : "UNKNOWN");
                var pascal = Enum.GetName(typeof(MusterError), number) ?? "Unknown";
                Assert.AreEqual(name.Replace("_", ""), pascal.ToUpperInvariant());
            }
        }
    }
}
