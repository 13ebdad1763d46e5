using Waverless.Kv;

namespace Waverless.Testing.Contracts.Storage;

/// <summary>Scans in descending order, and continuation tokens of both orders.</summary>
internal sealed class ReverseScanContract : StorageContract
{
    [Case]
    public async Task A_reverse_scan_gives_the_same_entries_from_the_last_to_the_first()
    {
        await FillAsync();
        var range = KvRange.Prefix("k/");
        var forward = await ScanAsync(range);
        Assert.Equal(10, forward.Length);
        Assert.Equal(forward.Reverse(), await ScanAsync(range with { Reverse = true }));
    }

    [Case(false, 1)]
    [Case(false, 3)]
    [Case(true, 1)]
    [Case(true, 3)]
    [Case(true, 10)]
    public async Task Pages_of_both_orders_continue_without_gap_and_overlap(bool reverse, int limit)
    {
        await FillAsync();
        var range = KvRange.Prefix("k/", limit) with { Reverse = reverse };
        var seen = new List<string>();
        while (true)
        {
            var page = await Engine.ScanAsync(P, range, default, Ct);
            Assert.InRange(page.Entries.Count, 0, limit);
            seen.AddRange(page.Entries.Select(entry => entry.Key.ToString()));
            if (page.Next is not { } next)
            {
                break;
            }

            range = range.ContinueAt(next);
        }

        var expected = Enumerable.Range(0, 10).Select(i => $"k/{i}");
        Assert.Equal(reverse ? expected.Reverse() : expected, seen);
    }

    [Case]
    public async Task A_reverse_scan_skips_expired_keys()
    {
        await FillAsync();
        await CommittedAsync(c => c.PutUntil("k/95"u8, "gone"u8, 1));
        var range = KvRange.Prefix("k/", 1) with { Reverse = true };
        Assert.Equal(["k/9=9"], await ScanAsync(range));
    }

    [Case]
    public async Task An_empty_range_returns_no_entries_in_either_order()
    {
        await FillAsync();
        var range = KvRange.Prefix("z");
        Assert.Empty(await ScanAsync(range));
        Assert.Empty(await ScanAsync(range with { Reverse = true }));
    }

    private async Task FillAsync()
    {
        await PutAsync("a", "before");
        for (var i = 0; i < 10; i++)
        {
            await PutAsync($"k/{i}", $"{i}");
        }

        await PutAsync("l", "behind");
    }
}
