using System;
using System.Collections.Concurrent;
using System.Collections.Generic;
using System.Diagnostics;
using System.Globalization;
using System.IO;
using System.Linq;
using System.Text;
using System.Text.RegularExpressions;
using System.Threading;
using System.Threading.Tasks;
#if NET
using System.Runtime.InteropServices;
#else
using Mono.Unix;
using Mono.Unix.Native;
#endif

namespace Muster.Tests
{
    /// <summary>This SDK for the conformance suite, sdk/conformance.</summary>
    internal static class Driver
    {
        private static Client client;
        private static readonly ConcurrentQueue<string> Kinds = new ConcurrentQueue<string>();
        private static ConcurrentQueue<int> positions;
        private static Task<Grant> waiting;
        private static readonly ConcurrentQueue<string> Heard = new ConcurrentQueue<string>();
        private static readonly List<Adder> Adders = new List<Adder>();
        private static readonly List<KeyValuePair<string, Feature>> Features = new List<KeyValuePair<string, Feature>>();
        private static volatile Thread listener;
#if NET
        private static readonly List<IDisposable> Handlers = new List<IDisposable>();
        private static int signals;
        private static int Signals => signals;
#else
        private static UnixSignal[] handled;
        private static int Signals => handled.Sum(signal => signal.Count);
#endif

        private static void Main()
        {
            var utf8 = new UTF8Encoding(false);
            var input = new StreamReader(Console.OpenStandardInput(), utf8);
            var output = new StreamWriter(Console.OpenStandardOutput(), utf8) { AutoFlush = true };
            for (var line = input.ReadLine(); line != null; line = input.ReadLine())
            {
                try
                {
                    output.WriteLine(Answer(Parse(line)));
                }
                catch (MusterException e)
                {
                    output.WriteLine(Json("error", e.Code.ToString(), "item", e.Item, "text", e.Message));
                }
            }
        }

        private static string Answer(Dictionary<string, string> q)
        {
            Func<string, string> text = name => q.ContainsKey(name) ? q[name] : "";
            Func<string, int> number = name => q.ContainsKey(name) ? int.Parse(q[name]) : 0;
            switch (q["op"])
            {
                case "sdk": return Json("name", "C#", "processes", 0, "version", 8, "datagrams", 1, "features", 1);
                case "valid":
                    if (client.IsValid) return "{\"valid\": 1}";
                    var reason = client.Reason;
                    return reason == null
                        ? Json("valid", 1) : Json("valid", 0, "reason", reason.Code.ToString(), "text", reason.Message);
                case "start":
                    client.LicenseChanged += (sender, e) => Kinds.Enqueue(Name(e.Kind));
                    client.Start();
                    break;
                case "events":
                    var kinds = new List<string>();
                    while (Kinds.TryDequeue(out var kind)) kinds.Add(kind);
                    return "{\"events\": \"" + string.Join(",", kinds) + "\"}";
                case "addCode": return "{\"counted\": " + (client.AddCode(text("module"), text("code")) ? 1 : 0) + "}";
                case "adder":
                    using (var adder = client.CreateAdder())
                        for (var left = number("count"); left > 0; left--) adder.Add(text("module"));
                    break;
                case "open":
                    client = new Client(new Options
                    {
                        Directory = text("directory"), LicenseKey = text("licenseKey"), VendorKey = text("vendorKey"),
                        Product = text("product"), Version = number("version"), Modules = text("modules").Split(','),
                        ChargeWay = text("chargeWay"), Edition = text("edition"), Deployment = text("deployment"),
                        Validation = text("validation"), Instances = number("instances"), Label = text("label"),
                        User = text("user"),
                        Released = text("released") == ""
                            ? (DateTime?)null : DateTime.Parse(text("released"), CultureInfo.InvariantCulture)
                    });
                    break;
                case "grant": return Describe(client.Grant);
                case "remaining": return Json("remaining", client.Remaining ?? -1, "left", client.Left ?? -1);
                case "borrow": client.Borrow(DateTimeOffset.FromUnixTimeSeconds(long.Parse(q["until"]))); break;
                case "wait":
                    positions = new ConcurrentQueue<int>();
                    waiting = client.WaitForSeatAsync(TimeSpan.FromSeconds(number("seconds")), positions.Enqueue);
                    break;
                case "waiting":
                    var granted = waiting.IsCompleted && waiting.GetAwaiter().GetResult() != null;
                    return Json("granted", granted ? 1 : 0, "positions", string.Join(",", positions));
                case "deviceCode":
                    var where = new Options { Directory = text("directory") };
                    return Json("code", Client.MakeDeviceCode(text("product"), where).Text);
                case "ownCode": return Json("code", client.GetDeviceCode().Text);
                case "checkIn": client.CheckIn(); break;
                case "add": client.Add(text("module"), long.Parse(q["count"])); break;
                case "send": client.Send(); break;
                case "release": client.Release(); break;
                case "load":
                    var watch = Stopwatch.StartNew();
                    GC.KeepAlive(Client.LibraryVersion);
                    return "{\"microseconds\": " + watch.ElapsedTicks * 1000000 / Stopwatch.Frequency + "}";
                case "time":
                    var times = new long[number("count")];
                    for (var i = 0; i < times.Length; i++)
                    {
                        var began = Stopwatch.GetTimestamp();
                        client.Add(text("module"));
                        times[i] = (Stopwatch.GetTimestamp() - began) * 1000000000 / Stopwatch.Frequency;
                    }
                    Array.Sort(times);
                    return "{\"nanoseconds\": " + times[times.Length / 2] + "}";
                case "close":
                    client.Close(TimeSpan.Zero);
                    return Json("threads", listener?.IsAlive == true ? 1 : 0);
                default: return AnswerStarted(q);
            }
            return "{}";
        }

        private static string AnswerStarted(Dictionary<string, string> q)
        {
            switch (q["op"])
            {
                case "launch": Launch(q); break;
                case "heard":
                    var events = new List<string>();
                    while (Heard.TryDequeue(out var one)) events.Add(one);
                    return Json("events", string.Join("|", events));
                case "hold":
                    Adders.Add(client.CreateAdder(TimeSpan.FromHours(1)));
                    Adders.Last().Add(q["module"], long.Parse(q["count"]));
                    break;
                case "handled": return Json("signals", Signals);
                case "throw": throw new InvalidOperationException("the application fails");
                case "end": client.Dispose(); break;
                case "exit": Environment.Exit(0); break;
                case "feature":
                    Features.Add(new KeyValuePair<string, Feature>(q["module"], client.Feature(q["module"])));
                    break;
                default: return AnswerOfFeature(q, Features.FindLastIndex(open => open.Key == q["module"]));
            }
            return "{}";
        }

        private static string AnswerOfFeature(Dictionary<string, string> q, int index)
        {
            var feature = Features[index].Value;
            switch (q["op"])
            {
                case "featureValid":
                    return feature.IsValid
                        ? Json("valid", 1) : Json("valid", 0, "reason", feature.Reason.Code.ToString());
                case "featureAdd": feature.Add(long.Parse(q["count"])); break;
                case "closeFeature":
                    Features.RemoveAt(index);
                    feature.Dispose();
                    break;
            }
            return "{}";
        }

        private static void Launch(Dictionary<string, string> q)
        {
            if (q.ContainsKey("handles")) HandleSignals();
            client = Client.Start(q["licenseKey"], q["vendorKey"], q["product"], new Options
            {
                Directory = q["directory"], Version = int.Parse(q["version"]),
                Modules = q.ContainsKey("modules") ? q["modules"].Split(',') : new string[0],
                Portal = q.ContainsKey("portal") ? q["portal"] : null,
                User = q.ContainsKey("user") ? q["user"] : null,
                Label = q.ContainsKey("label") ? q["label"] : null,
                KeepSeat = q.ContainsKey("keepSeat"),
                WaitForSeat = TimeSpan.FromSeconds(q.ContainsKey("waitForSeat") ? int.Parse(q["waitForSeat"]) : 0)
            });
            client.LicenseChanged += (sender, e) =>
            {
                listener = Thread.CurrentThread;
                Heard.Enqueue(Name(e.Kind) + (e.Position > 0 ? " " + e.Position : "") + ": " + e.Text);
            };
        }

        private static void HandleSignals()
        {
#if NET
            foreach (var signal in new[] { PosixSignal.SIGTERM, PosixSignal.SIGINT })
                Handlers.Add(PosixSignalRegistration.Create(signal, context =>
                {
                    context.Cancel = true;
                    Interlocked.Increment(ref signals);
                }));
#else
            handled = new[] { new UnixSignal(Signum.SIGTERM), new UnixSignal(Signum.SIGINT) };
#endif
        }

        private static string Name(LicenseEventKind kind) =>
            Regex.Replace(kind.ToString(), "(?<=.)[A-Z]", "-$0").ToLowerInvariant();

        private static string Describe(Grant g) => Json(
            "item", g.LicenseId + "/" + g.ItemId, "edition", g.Edition, "every", g.Every,
            "values", string.Join(",", g.Values.OrderBy(v => v.Key, StringComparer.Ordinal)
                .Select(v => v.Key + "=" + v.Value)),
            "activeUntil", g.ActiveUntil.ToUnixTimeSeconds(), "updatesUntil", g.UpdatesUntil?.ToUnixTimeSeconds() ?? 0,
            "borrowFor", (long)(g.BorrowFor?.TotalSeconds ?? 0), "borrowed", g.Borrowed ? 1 : 0,
            "deviceLicense", g.DeviceLicense ? 1 : 0);

        /// <summary>An object of names, each followed by its text or number.</summary>
        private static string Json(params object[] fields)
        {
            var words = fields.Select(f => f is string text ? Quote(text) : f.ToString()).ToArray();
            var pairs = Enumerable.Range(0, words.Length / 2).Select(i => words[2 * i] + ": " + words[2 * i + 1]);
            return "{" + string.Join(", ", pairs) + "}";
        }

        private static string Quote(string text) => "\"" + Regex.Replace(text, "[\"\\\\\n]", "'") + "\"";

        private static Dictionary<string, string> Parse(string line)
        {
            var fields = new Dictionary<string, string>();
            foreach (Match m in Regex.Matches(line, "\"(\\w+)\":(?:\"((?:[^\"\\\\]|\\\\.)*)\"|(-?\\d+))"))
                fields[m.Groups[1].Value] = m.Groups[3].Success ? m.Groups[3].Value : Regex.Unescape(m.Groups[2].Value);
            return fields;
        }
    }
}
