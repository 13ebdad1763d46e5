using Microsoft.Extensions.DependencyInjection;
using Waverless.Kv;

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
}
