using Waverless.Kv;

namespace Waverless.Testing.Contracts.Storage;

/// <summary>Reads of single keys and scans.</summary>
internal sealed class ReadContract : StorageContract
{
    protected override StorageContractLimits Limits { get; } =
        new()
        {
            Kv = new KvLimits { PageEntriesMax = 10, PageBytesMax = 1000 },
        };

    [Case]
    public async Task Reading_an_absent_key_returns_no_value_and_revision_zero()
    {
        Assert.Equal((null, 0u), await ReadAsync("nothing"));
        await PutAsync("k", "v");
        Assert.Equal((null, 0u), await ReadAsync("nothing"));
    }

    [Case]
    public async Task A_scan_is_ordered_by_key_bytes_and_excludes_the_end_key()
    {
        foreach (var key in new[] { "b", "a", "c", "ab", "é", "B" })
        {
            await PutAsync(key, key);
        }

        Assert.Equal(["B=B", "a=a", "ab=ab", "b=b", "c=c", "é=é"], await ScanAsync(Range("", "")));
        Assert.Equal(["a=a", "ab=ab", "b=b"], await ScanAsync(Range("a", "c")));
        Assert.Empty(await ScanAsync(Range("c", "a")));
        Assert.Empty(await ScanAsync(Range("x", "y")));
    }

    [Case]
    public async Task A_prefix_scan_returns_only_keys_with_the_prefix()
    {
        foreach (var key in new[] { "p", "p_1", "p_2", "q", "o~" })
        {
            await PutAsync(key, "");
        }

        Assert.Equal(["p=", "p_1=", "p_2="], await ScanAsync(KvRange.Prefix("p")));
        Assert.Equal(["p_1=", "p_2="], await ScanAsync(KvRange.Prefix("p_")));
    }

    [Case]
    public async Task A_scan_skips_deleted_keys_and_returns_overwritten_keys_once()
    {
        await PutAsync("a", "1");
        await PutAsync("b", "1");
        await PutAsync("b", "2");
        await DeleteAsync("a");
        Assert.Equal(["b=2"], await ScanAsync(Range("", "")));
    }

    [Case(1)]
    [Case(3)]
    [Case(int.MaxValue)]
    public async Task Each_page_continues_after_the_previous_page(int limit)
    {
        var keys = Enumerable.Range(0, 37).Select(i => $"k{i:000}").ToArray();
        await CommittedAsync(c =>
        {
            foreach (var key in keys)
            {
                c.Put(B(key), "v"u8);
            }
        });
        var seen = new List<string>();
        KvKey? next = "k";
        while (next is { } from)
        {
            var page = await Engine.ScanAsync(P, new KvRange(from, "l", limit), default, Ct);
            Assert.InRange(page.Entries.Count, 1, Math.Min(limit, 10));
            seen.AddRange(page.Entries.Select(e => e.Key.ToString()));
            next = page.Next;
        }

        Assert.Equal(keys, seen);
    }

    [Case]
    public async Task A_page_is_bounded_by_bytes_but_never_empty()
    {
        await CommittedAsync(c =>
        {
            c.Put("a"u8, new byte[600]);
            c.Put("b"u8, new byte[600]);
            c.Put("c"u8, new byte[5000]);
        });
        var first = await Engine.ScanAsync(P, Range("", ""), default, Ct);
        Assert.Single(first.Entries);
        Assert.Equal("b", first.Next.ToString());
        var last = await Engine.ScanAsync(P, Range("c", ""), default, Ct);
        Assert.Equal(5000, Assert.Single(last.Entries).Value.Length);
        Assert.Null(last.Next);
    }

    [Case]
    public async Task Scan_entries_carry_the_revision_of_their_last_write()
    {
        await PutAsync("a", "1");
        await PutAsync("b", "2");
        await PutAsync("a", "3");
        var page = await Engine.ScanAsync(P, Range("", ""), default, Ct);
        Assert.Equal([3u, 2u], page.Entries.Select(e => e.Number));
    }

    [Case]
    public async Task A_read_with_AtLeast_waits_for_that_revision()
    {
        var into = new System.Buffers.ArrayBufferWriter<byte>();
        var read = Engine.GetAsync(P, "k", new ReadOptions(AtLeast: 2), into, Ct).AsTask();
        await PutAsync("k", "1");
        Assert.False(read.IsCompleted);
        await PutAsync("k", "2");
        Assert.Equal(2u, (await read).Number);
        using var stop = new CancellationTokenSource();
        var never = Engine.ScanAsync(P, Range("", ""), new ReadOptions(99), stop.Token).AsTask();
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => never);
    }

    private static KvRange Range(string from, string to) => new(from, to, int.MaxValue);
}
