using System.Globalization;
using System.Text;
using Waverless.Hosting;
using Waverless.Runtime;

namespace Waverless.ClusterNode;

/// <summary>
/// Apps with a fixed maximum throughput that does not depend on the machine: each request takes a
/// fixed time, and only a few run at the same time.
/// </summary>
internal static class Workshop
{
    public const int Count = 3;

    private const int AtOnce = 2;
    private const int Waiting = 16;
    private static readonly TimeSpan Work = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    public static void AddTo(IWaverlessBuilder waverless)
    {
        for (var number = 0; number < Count; number++)
        {
            waverless
                .AddFunction(
                    $"workshop{number}/make",
                    MakeAsync,
                    f =>
                        f.Post()
                            .Concurrency(AtOnce)
                            .Queue(Waiting)
                            .Timeout(Patience)
                            .Reads("made_{}")
                            .Writes("made_{}")
                )
                .AddFunction(
                    $"workshop{number}/list",
                    Ledger.ListAsync,
                    f => f.Post().Reads("made_{}")
                );
        }
    }

    private static async Task<string> MakeAsync(FunctionContext context)
    {
        var id = await context.ReadTextAsync();
        await Task.Delay(Work, context.CancellationToken);
        var before = await context.GetTextAsync($"made_{id}") ?? "0";
        var count = int.Parse(before, CultureInfo.InvariantCulture) + 1;
        await context.SetAsync($"made_{id}", Encoding.UTF8.GetBytes($"{count}"));
        return id;
    }
}
