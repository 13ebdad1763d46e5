using Microsoft.Extensions.DependencyInjection;
using Waverless.Kv;
using Waverless.Workflows;

namespace Waverless.Testing.Workflows;

/// <summary>A run of an earlier release continues with the values that its code has already seen.</summary>
public sealed class EarlierHistoryTests
{
    [Theory]
    [InlineData(false, "\"True\"")]
    [InlineData(true, "\"False\"")]
    public async Task Only_a_new_run_receives_properties_with_a_private_setter(
        bool isEarlier,
        string expected
    )
    {
        await using var flow = await FlowHost.StartAsync(
            async (context, _) =>
            {
                var parcel = await context.Step(
                    "pay",
                    () => Task.FromResult(new Parcel("", default).Paid())
                );
                await context.WaitForEvent("go");
                return $"{parcel.IsPaid}";
            }
        );
        var id = await flow.BeginAsync();
        if (isEarlier)
        {
            await RemoveMarkerAsync(flow.Host.Services.GetRequiredService<IStorageEngine>());
        }

        await flow.RaiseAsync(id, "go");

        Assert.Equal(expected, await flow.ResultAsync(id));
    }

    [Theory]
    [InlineData(RunStart.Current, "refused refused")]
    [InlineData(RunStart.Strict, "refused refused")]
    [InlineData(RunStart.Lenient, "refused accepted")]
    [InlineData(RunStart.Lossy, "accepted accepted")]
    public async Task A_run_and_its_replay_refuse_the_lossy_values_that_its_start_selects(
        RunStart start,
        string expected
    )
    {
        await using var flow = await FlowHost.StartAsync(
            async (context, _) =>
            {
                var corrupted = await TrySendAsync(context, new Stack<int>([1, 2]));
                var omitted = await TrySendAsync(
                    context,
                    new Draft { Text = "a", IsDirty = false }
                );
                await context.WaitForEvent("go");
                return $"{corrupted} {omitted}";
            },
            waverless => waverless.AddFunction("app/ignore", () => { }, f => f.OnMessage()),
            start: start
        );
        var id = await flow.BeginAsync();

        await flow.RaiseAsync(id, "go");

        Assert.Equal($"\"{expected}\"", await flow.ResultAsync(id));
    }

    private static async Task<string> TrySendAsync(WorkflowContext flow, object value)
    {
        try
        {
            await flow.Call("ignore", value);
            return "accepted";
        }
        catch (NotSupportedException)
        {
            return "refused";
        }
    }

    /// <summary>Gives the start of the history the empty type that earlier releases wrote.</summary>
    private static async Task RemoveMarkerAsync(IStorageEngine engine)
    {
        byte[] marker = [6, .. "/whole"u8];
        var partition = new PartitionId("app", 0);
        var page = await engine.ScanAsync(
            partition,
            KvRange.Prefix("workflow-history/"),
            new ReadOptions(0, KeyArea.System),
            default
        );
        var record = page.Entries.Single(entry => entry.Value.Span.IndexOf(marker) >= 0);
        var at = record.Value.Span.IndexOf(marker);
        byte[] earlier =
        [
            .. record.Value.Span[..at],
            0,
            .. record.Value.Span[(at + marker.Length)..],
        ];
        var commit = new Commit();
        commit.Put(record.Key.Span, earlier, KeyArea.System);
        Assert.True((await engine.CommitAsync(partition, commit, default)).IsCommitted);
    }

    private sealed class Draft
    {
        public bool IsDirty { get; set; }

        public string? Text
        {
            get;
            set
            {
                field = value;
                IsDirty = true;
            }
        }
    }
}
