using System.Collections.Concurrent;
using System.Text;
using System.Text.RegularExpressions;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Processes.Support;

namespace Waverless.Processes;

/// <summary>A process under load is killed, frozen and disconnected repeatedly.</summary>
[ExpectsLog(Faults.Processes)]
public sealed partial class ChaosTests : IDisposable
{
    private const int Callers = 8;
    private static readonly int Strikes = FullRun.Choose(3, 5);

    private const string Manifest = """
        fns:
          echo: {rpc: }
          set: {rpc: , kvs: {"item_{}": [set]}}
          tally:
            condition: {kv_set: 0}
            kvs: {"item_{}": [get], "tally_item_{}": [get, set]}
            retry: {attempts: 100, longest: 1s}
        """;

    /// <summary>Allowed statuses of failed calls.</summary>
    private static readonly InvocationStatus[] _told =
    [
        InvocationStatus.Trapped,
        InvocationStatus.Unavailable,
    ];

    private readonly string _folder = Directory.CreateTempSubdirectory("waverless-chaos-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [DeepRunTheory]
    [InlineData(1)]
    [InlineData(
        2,
        Skip = FullRun.Only,
        SkipType = typeof(FullRun),
        SkipUnless = nameof(FullRun.IsSelected)
    )]
    public async Task With_process_faults_each_request_gets_a_response_and_each_event_applies_once(
        int seed
    )
    {
        var cut = Path.Combine(_folder, "cut");
        // If the file exists, the script deletes the folder of the socket before the process
        // connects.
        var script = $"""
            if rm '{cut}' 2> /dev/null; then rm -r "$(dirname "$WAVERLESS_SOCKET")"; fi
            exec dotnet '{ProcessPackage.FunctionProcess}'
            """;
        await using var node = await ProcessNode.StartAsync(
            ProcessPackage.OfScript(script, Manifest),
            options => options.SilenceTimeout = TimeSpan.FromSeconds(2)
        );
        var written = new ConcurrentBag<string>();
        using var stop = new CancellationTokenSource();
        var load = Enumerable
            .Range(0, Callers)
            .Select(caller => LoadAsync(node, caller, written, stop.Token))
            .ToList();

        var random = new Random(seed);
        for (var strike = 0; strike < Strikes; strike++)
        {
            await Eventually.HoldsAsync(async () => (await node.CallAsync("echo")).IsCompleted);
            await Task.Delay(random.Next(500), TestContext.Current.CancellationToken);
            if (random.Next(3) == 0)
            {
                await File.WriteAllTextAsync(cut, "");
            }

            Signals.Send(ProcessOf(node), random.Next(3) == 0 ? Signals.Stop : Signals.Kill);
        }

        await Eventually.HoldsAsync(async () => (await node.CallAsync("echo")).IsCompleted);
        await stop.CancelAsync();
        await Task.WhenAll(load);
        Assert.NotEmpty(written);
        await Eventually.HoldsAsync(async () => (await TallyAsync(node)).Count >= written.Count);
        Assert.Equal(
            written.Select(key => $"tally_{key}=1").Order(StringComparer.Ordinal),
            (await TallyAsync(node)).Order(StringComparer.Ordinal)
        );
    }

    private static async Task LoadAsync(
        ProcessNode node,
        int caller,
        ConcurrentBag<string> written,
        CancellationToken stop
    )
    {
        // Running calls are not canceled, because only the effects of answered calls are known.
        var ct = CancellationToken.None;
        for (var number = 0; !stop.IsCancellationRequested; number++)
        {
            var text = $"{caller}-{number}";
            var echo = await node.CallAsync("echo", text, ct: ct);
            Assert.True(echo.IsCompleted ? echo.Text == text : _told.Contains(echo.Status));
            var set = await node.CallAsync("set", $"item_{text} x", ct: ct);
            Assert.True(set.IsCompleted || _told.Contains(set.Status), $"{set.Status}");
            if (set.IsCompleted)
            {
                written.Add($"item_{text}");
            }

            await Task.Delay(5, CancellationToken.None);
        }
    }

    /// <summary>Returns how often the event of each key was processed.</summary>
    private static async Task<List<string>> TallyAsync(ProcessNode node)
    {
        var store = node.Services.GetRequiredKeyedService<IKvStore>("tested");
        var found = new List<string>();
        var range = KvRange.Prefix("tally_", int.MaxValue);
        while (true)
        {
            var page = await store.ScanAsync(range);
            found.AddRange(
                page.Entries.Select(entry =>
                    $"{entry.Key}={Encoding.UTF8.GetString(entry.Value.Span)}"
                )
            );
            if (page.Next is not { } next)
            {
                return found;
            }

            range = range.ContinueAt(next);
        }
    }

    private static string ProcessOf(ProcessNode node) =>
        ReadyProcess().Match(node.Logs.GetSnapshot().Last(log => log.Id.Id == 6000).Message).Value;

    [GeneratedRegex(@"(?<=process )\d+")]
    private static partial Regex ReadyProcess();
}
