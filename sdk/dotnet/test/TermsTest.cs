using System;
using System.IO;
using System.Threading;
using NUnit.Framework;

namespace Muster.Tests
{
    /// <summary>Waiting, borrowing and device licenses in C#. The conformance suite tests their rules.</summary>
    [TestFixture]
    public class TermsTest
    {
        private Server server;
        private string home, key;

        [SetUp]
        public void Start()
        {
            server = new Server();
            home = Path.Combine(Path.GetTempPath(), "muster-dotnet-" + Guid.NewGuid());
            key = server.Ask("item cad Cad concurrent-device 1; OveruseBudget: 0; Borrow: 14d; Values: MaxCores=16");
        }

        [TearDown]
        public void Stop()
        {
            server.Dispose();
            Directory.Delete(home, true);
        }

        private Options Cad(string directory) => new Options
        {
            Directory = Path.Combine(home, directory), LicenseKey = key, VendorKey = server.VendorKey,
            Product = "Cad", Version = 3
        };

        private string[] RunExample(string licenseKey)
        {
            var screen = new StringWriter();
            Travel.Run(licenseKey, server.VendorKey, Cad("laptop").Directory, screen);
            return screen.ToString().Split('\n');
        }

        [Test]
        public void FeaturesGiveTheirTokensBack()
        {
            var pool = server.Ask("item pool Cad concurrent-instance 12; Tokens: none=2, CFD=8");
            using (var first = Client.Start(pool, server.VendorKey, "Cad", Cad("a")))
            using (var second = Client.Start(pool, server.VendorKey, "Cad", Cad("b")))
            {
                var screen = new StringWriter();
                Solver.Run(first, screen);
                Assert.AreEqual("solving", screen.ToString().Trim());
                using (var cfd = second.FeatureAsync("CFD").Result) Assert.IsTrue(cfd.IsValid);
            }
        }

        [Test]
        public void Example()
        {
            Assert.AreEqual("cores: 16", RunExample(server.Ask("device cad " + RunExample("")[0]))[0]);
            Assert.AreEqual("cores: 16", RunExample(key)[0]);
            using (var client = new Client(Cad("laptop")))
            {
                Assert.IsTrue(client.Grant.Borrowed);
                StringAssert.EndsWith("</svg>", client.GetDeviceCode().Svg);
            }
        }

        [Test]
        public void CancellationEndsAWait()
        {
            using (var holder = new Client(Cad("holder")))
            using (var cancel = new CancellationTokenSource())
            {
                holder.CheckIn();
                var options = Cad("waiter");
                options.WaitForSeat = TimeSpan.FromMinutes(10);
                options.OnPosition = position => cancel.Cancel();
                var starting = Client.StartAsync(key, server.VendorKey, "Cad", options, cancel.Token);
                Assert.Catch<OperationCanceledException>(() => starting.GetAwaiter().GetResult());
                options.OnPosition = position => holder.Release();
                using (var client = Client.Start(key, server.VendorKey, "Cad", options)) Assert.IsTrue(client.IsValid);
            }
        }
    }
}
