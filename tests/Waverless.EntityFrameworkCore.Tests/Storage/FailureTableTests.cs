using Waverless.Apps;
using Waverless.EntityFrameworkCore.Support;
using Waverless.History;
using Waverless.Invocations;

namespace Waverless.EntityFrameworkCore.Storage;

public sealed class FailureTableTests(Databases databases)
{
    public static TheoryData<string> All => LogTests.All;

    [Theory, MemberData(nameof(All))]
    public async Task Failures_are_stored_once_and_are_found_trimmed_redacted_and_deleted(
        string provider
    )
    {
        await using var rig = await LogRig.CreateAsync(databases, provider);
        var store = new TableFailures(rig.Database);
        FailureRecord[] records =
        [
            .. Enumerable
                .Range(1, 250)
                .Select(number => Failure(number % 2 == 0 ? "shop" : "mail", number)),
        ];

        await store.AppendAsync(records[..150]);
        await store.AppendAsync(records);

        Assert.Equal(Enumerable.Range(1, 250).Reverse(), await NumbersAsync(new()));
        Assert.Equal([7], await NumbersAsync(new() { Trace = (7, 1) }));
        Assert.Equal(125, (await store.ListAsync(new() { App = "mail" })).Count);

        await store.TrimAsync(oldestMicros: 11, long.MaxValue);
        Assert.Equal(11, (await NumbersAsync(new())).Min());
        await store.TrimAsync(0, records[^6..].Sum(record => record.Bytes.Length));
        await store.DeleteAsync(entry => entry.Id.Number == 250);
        await store.RedactAsync("shop", used: null);
        Assert.Equal(
            [true, false, true, false, true],
            (await store.ListAsync(new())).Select(entry => entry.Error == "failed")
        );

        await store.DeleteAsync("mail", generation: 2);
        await store.AppendAsync([
            Failure("mail", 301),
            Failure("mail", 303) with
            {
                Generation = 2,
            },
        ]);
        Assert.Equal([303, 248, 246], await NumbersAsync(new()));

        async Task<IEnumerable<int>> NumbersAsync(HistoryFilter filter) =>
            (await store.ListAsync(filter)).Select(entry => (int)entry.Id.Number);
    }

    private static FailureRecord Failure(string app, int number)
    {
        var entry = new HistoryEntry
        {
            Id = new(1, 1, (ulong)number),
            Function = new FunctionAddress(app, "f"),
            StartedMicros = number,
            Outcome = InvocationStatus.Failed,
            Error = "failed",
            Trace = new((ulong)number, 1, 1, 0),
        };
        return new(app, 1, HistoryCodec.Encode(entry));
    }
}

internal static class FailureStores
{
    public static async Task<IReadOnlyList<HistoryEntry>> ListAsync(
        this IFailureStore store,
        HistoryFilter filter
    )
    {
        filter = filter with { Limit = HistoryLimits.PageMax };
        var search = new PageSearch(filter);
        await store.ReadAsync(search, filter, id: null);
        return search.ToPage().Entries;
    }
}
