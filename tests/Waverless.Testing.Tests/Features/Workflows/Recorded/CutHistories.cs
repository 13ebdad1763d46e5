using System.Collections.Concurrent;
using System.IO.Compression;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Kv;
using Waverless.Workflows;

namespace Waverless.Testing.Workflows;

/// <summary>
/// Runs each of the <see cref="CutShapes"/> with each script, and moves the histories to another host at
/// the script's cut. This file compiles with every release, and the files <c>cuts-*.txt</c> are the output
/// of <see cref="RecordAsync"/>. Never replace such a file.
/// </summary>
/// <param name="declare">Declares clean-up. Null for the code that a release has run.</param>
internal sealed class CutHistories(Func<WorkflowContext, Func<Task>, Task>? declare = null)
{
    private const int Seconds = 12;

    private static readonly PartitionId Partition = new("app", 0);

    // One letter per second: cancel, wait, the events "go" and "stop", and a retry from the start (r) or
    // from the last step (l). The underscore is the cut.
    private static readonly string[] Scripts =
    [
        "_c",
        "_gc",
        "gww_c",
        "gwwg_c",
        "gww_",
        "c_",
        "gc_",
        "gcw_",
        "gwwc_",
        "gwwcg_",
        "gwwgc_",
        "cg_rc",
        "cg_rgc",
        "cg_l",
    ];

    private static readonly string[] RaceScripts = ["_s", "_gs", "s_", "s_c", "gsw_", "gwwgs_"];

    private readonly ConcurrentQueue<(string Id, string Step)> _ran = [];

    /// <summary>Returns the records in one line, followed by the effects after the cut.</summary>
    public async Task<string[]> RecordAsync()
    {
        string[] ids =
        [
            .. from shape in CutShapes.All.Keys
            from script in Scripts.Concat(shape == "race" ? RaceScripts : [])
            select $"{shape}-{script}",
        ];
        await using var host = await StartAsync();
        await PlayAsync(host, ids, id => $"b{id.Split('-', '_')[1]}".PadLeft(Seconds, 'w'));
        var records = await ExportAsync(host);
        await host.AdvanceAsync(TimeSpan.FromSeconds(Seconds)).AllowFailedWorkflowsAsync();
        _ran.Clear();
        return [records, .. await ContinueAsync(records, ids)];
    }

    /// <summary>Returns a line for each workflow, with its final state and its steps after the cut.</summary>
    public async Task<string[]> ContinueAsync(string records, string[] ids)
    {
        await using var host = await StartAsync();
        await host.AdvanceAsync(TimeSpan.FromSeconds(Seconds)).AllowFailedWorkflowsAsync();
        await ImportAsync(host, records);
        await PlayAsync(host, ids, id => $"k{id.Split('_')[1]}wwgwgg".PadRight(Seconds, 'w'));
        var workflows = host.Services.GetRequiredService<IWorkflows>();
        List<string> lines = [];
        foreach (var id in ids)
        {
            var steps = _ran.Where(one => one.Id == id).Select(one => $" {one.Step}");
            var status = await workflows.FindAsync(FunctionOf(id), id);
            lines.Add($"{id}: {status!.State}{string.Concat(steps)}");
        }

        return [.. lines];
    }

    private static string FunctionOf(string id) => $"app/{id.Split('-')[0]}";

    private static async Task PlayAsync(
        WaverlessTestHost host,
        string[] ids,
        Func<string, string> scriptOf
    )
    {
        var workflows = host.Services.GetRequiredService<IWorkflows>();
        for (var second = 0; second < Seconds; second++)
        {
            foreach (var id in ids.Where(id => scriptOf(id)[second] != 'w'))
            {
                await ActAsync(workflows, id, scriptOf(id)[second]);
            }

            await host.AdvanceAsync(TimeSpan.FromSeconds(1)).AllowFailedWorkflowsAsync();
        }
    }

    private static async Task ActAsync(IWorkflows workflows, string id, char action)
    {
        var function = FunctionOf(id);
        var steps = await workflows.ReadHistoryAsync(function, id) ?? [];
        var child = steps.LastOrDefault(step => step is { Child: not null, EndedAt: null })?.Child;
        var (target, targetId) = child is null ? (function, id) : ("app/child", child);
        await (
            action switch
            {
                'b' => workflows.StartAsync(function, "", new WorkflowOptions { Id = id }).AsTask(),
                'c' => workflows.CancelAsync(function, id).AsTask(),
                'g' => workflows.RaiseEventAsync(target, targetId, "go", "").AsTask(),
                's' => workflows.RaiseEventAsync(function, id, "stop", "").AsTask(),
                'r' => workflows.RetryAsync(function, id, 0).AsTask(),
                'l' => workflows.RetryAsync(function, id, steps.Max(step => step.Number)).AsTask(),

                // The records lack the message whose step was running at the cut.
                _ => (Task)workflows.RetryAsync(target, targetId).AsTask(),
            }
        );
    }

    private static async Task<string> ExportAsync(WaverlessTestHost host)
    {
        var engine = host.Services.GetRequiredService<IStorageEngine>();
        using var bytes = new MemoryStream();
        await using (
            var writer = new StreamWriter(new BrotliStream(bytes, CompressionLevel.SmallestSize))
        )
        {
            for (KvRange? rest = KvRange.Prefix("workflow"); rest is { } range; )
            {
                var page = await engine.ScanAsync(
                    Partition,
                    range,
                    new(0, KeyArea.System),
                    default
                );
                foreach (var one in page.Entries)
                {
                    await writer.WriteLineAsync(
                        $"{Convert.ToHexString(one.Key.Span)} {Convert.ToHexString(one.Value.Span)}"
                    );
                }

                rest = page.Next is { } next ? range.ContinueAt(next) : null;
            }
        }

        return Convert.ToBase64String(bytes.ToArray());
    }

    private static async Task ImportAsync(WaverlessTestHost host, string records)
    {
        // New messages need higher revisions than those that the histories have recorded.
        for (var revision = 0; revision < 3_000; revision++)
        {
            await host.Store("app").SetTextAsync("filler", "");
        }

        var engine = host.Services.GetRequiredService<IStorageEngine>();
        using var bytes = new MemoryStream(Convert.FromBase64String(records));
        using var reader = new StreamReader(new BrotliStream(bytes, CompressionMode.Decompress));
        while ((await reader.ReadLineAsync())?.Split(' ') is [var key, var value])
        {
            var commit = new Commit();
            commit.Put(Convert.FromHexString(key), Convert.FromHexString(value), KeyArea.System);
            await engine.CommitAsync(Partition, commit, default);
        }
    }

    private Task<WaverlessTestHost> StartAsync() =>
        WaverlessTestHost.StartAsync(waverless =>
        {
            waverless.AddFunction(
                "app/notify",
                (string id) => _ran.Enqueue((id.Trim('"'), "notify")),
                f => f.OnMessage()
            );
            waverless.AddWorkflow<string>("app/child", (flow, id) => Of(flow, id).WorkAsync());
            foreach (var (shape, code) in CutShapes.All)
            {
                waverless.AddWorkflow<string>($"app/{shape}", (flow, _) => code(Of(flow, flow.Id)));
            }
        });

    private CutShapes Of(WorkflowContext flow, string id) =>
        new(
            flow,
            step => _ran.Enqueue((id, step)),
            declare is null ? null : code => declare(flow, code)
        );
}
