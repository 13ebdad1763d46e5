using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Hosting;
using Waverless.Kv;
using Waverless.Workflows;

namespace Waverless.Testing.Workflows;

/// <summary>
/// Workflows in each phase of a cancellation. This file compiles with every release, and the text files
/// beside it are the output of <see cref="RecordAsync"/> with that release. Never replace such a file.
/// </summary>
internal sealed class CancelledWorkflows
{
    public const string Function = "app/flow";

    private static readonly PartitionId Partition = new("app", 0);
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    public static string[] Ids { get; } =
    ["paid", "refunding", "released", "undoing", "any", "parent", "releasing", "charging"];

    public ConcurrentQueue<(string Id, string Step)> Ran { get; } = [];

    public static async Task<string[]> RecordAsync()
    {
        await using var host = await WaverlessTestHost.StartAsync(new CancelledWorkflows().Add);
        var workflows = host.Services.GetRequiredService<IWorkflows>();
        foreach (var id in Ids)
        {
            await workflows.StartAsync(Function, id, new WorkflowOptions { Id = id });
        }

        await host.AdvanceAsync(Second);
        foreach (var id in Ids)
        {
            await workflows.CancelAsync(Function, id);
        }

        await host.AdvanceAsync(Second * 5);
        var records = await ExportAsync(host);
        await host.AdvanceAsync(Second * 60);
        return records;
    }

    public static async Task<string[]> ExportAsync(WaverlessTestHost host)
    {
        var page = await host
            .Services.GetRequiredService<IStorageEngine>()
            .ScanAsync(
                Partition,
                KvRange.Prefix("workflow"),
                new ReadOptions(0, KeyArea.System),
                default
            );
        return
        [
            .. page.Entries.Select(one =>
                $"{Convert.ToBase64String(one.Key.Span)} {Convert.ToBase64String(one.Value.Span)}"
            ),
        ];
    }

    public static async Task ImportAsync(WaverlessTestHost host, string[] records)
    {
        var commit = new Commit();
        foreach (var parts in records.Select(line => line.Split(' ')))
        {
            commit.Put(
                Convert.FromBase64String(parts[0]),
                Convert.FromBase64String(parts[1]),
                KeyArea.System
            );
        }

        // New messages need higher revisions than those that the histories have recorded.
        for (var revision = 0; revision < 200; revision++)
        {
            await host.Store("app").SetTextAsync("filler", "");
        }

        await host
            .Services.GetRequiredService<IStorageEngine>()
            .CommitAsync(Partition, commit, default);
    }

    /// <summary>Stores records, replays all workflows, and returns their states and further steps.</summary>
    public async Task<string[]> ContinueAsync(WaverlessTestHost host, string[] records)
    {
        await ImportAsync(host, records);
        var workflows = host.Services.GetRequiredService<IWorkflows>();
        List<string> results = [];
        foreach (var id in Ids)
        {
            var child = (await workflows.ReadHistoryAsync(Function, id))!
                .Select(step => step.Child)
                .Max();
            if (!await workflows.RaiseEventAsync(Function, child ?? id, "go", ""))
            {
                await workflows.RetryAsync(Function, id);
            }

            await host.AdvanceAsync(Second);

            // The records lack the cancellations that were still queued.
            await workflows.CancelAsync(Function, id);
            await host.AdvanceAsync(Second * 60).AllowUndeliveredEventsAsync();
            var steps = Ran.Where(one => one.Id == id).Select(one => $" {one.Step}");
            results.Add(
                $"{id}: {(await workflows.FindAsync(Function, id))!.State}{string.Concat(steps)}"
            );
        }

        return [.. results];
    }

    public void Add(IWaverlessBuilder waverless) =>
        waverless.AddWorkflow<string>(Function, RunAsync);

    private async Task RunAsync(WorkflowContext flow, string kind)
    {
        Task Step(string name, int seconds = 0) =>
            flow.Step(
                name,
                () =>
                {
                    Ran.Enqueue((flow.Id, name));
                    return Task.Delay(
                        Second * seconds,
                        flow.Services.GetRequiredService<TimeProvider>()
                    );
                }
            );

        async Task UndoAsync()
        {
            if (kind is "refunding" or "undoing" or "any" or "child")
            {
                await flow.WaitForEvent("go");
            }

            await Step("undo");
        }

        if (kind is "paid" or "refunding" or "charging")
        {
            await Step("charge", kind == "charging" ? 10 : 2);
            flow.OnFailure(UndoAsync);
            await flow.WaitForEvent("never");
        }

        flow.OnFailure(UndoAsync);
        try
        {
            await (
                kind switch
                {
                    "any" => Task.WhenAny(
                        flow.WaitForEvent("never"),
                        flow.Sleep(TimeSpan.FromDays(1))
                    ),
                    "parent" => flow.Call(Function, "child"),
                    "child" => flow.WaitForEvent("never"),
                    _ => Step("work", 2),
                }
            );
        }
        finally
        {
            await Step("release", kind == "releasing" ? 10 : 0);
        }

        await flow.WaitForEvent(kind == "any" ? "go" : "never");
    }
}
