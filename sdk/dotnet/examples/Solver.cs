// An application with an add-on: it holds the module CFD only while it solves.
using System.IO;
using Muster;

internal static class Solver
{
    internal static void Run(Client client, TextWriter screen)
    {
        using (var cfd = client.Feature("CFD"))
            screen.WriteLine(cfd.Reason?.Message ?? "solving");
    }
}
