using System;
using System.Collections.Concurrent;
using System.Collections.Generic;
using System.Diagnostics;
using System.Globalization;
using System.IO;
using System.Linq;
using System.Text;
using System.Text.RegularExpressions;
using System.Threading.Tasks;

namespace Muster.Tests
{
    /// <summary>This SDK for the conformance suite, sdk/conformance.</summary>
    internal static class Driver
    {
        private static Client client;
        private static readonly ConcurrentQueue<string> Kinds = new ConcurrentQueue<string>();
        private static ConcurrentQueue<int> positions;
        private static Task<Grant> waiting;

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
                case "sdk": return "{\"name\": \"C#\", \"processes\": 0, \"version\": 3, \"datagrams\": 1}";
                case "valid":
                    if (client.IsValid) return "{\"valid\": 1}";
                    return "{\"valid\": 0, \"reason\": \"" + client.Reason?.Code + "\"}";
                case "start":
                    client.LicenseChanged += (sender, e) =>
                        Kinds.Enqueue(Regex.Replace(e.Kind.ToString(), "(?<=.)[A-Z]", "-$0").ToLowerInvariant());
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
                case "close": client.Close(TimeSpan.Zero); break;
            }
            return "{}";
        }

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
