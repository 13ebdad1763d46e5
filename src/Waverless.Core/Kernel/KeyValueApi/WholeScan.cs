namespace Waverless.Kv;

/// <summary>Completes the scans whose ranges have no limit.</summary>
internal static class WholeScan
{
    /// <summary>Reads one page of a range with a limit, and all pages of any other range.</summary>
    /// <exception cref="InvalidOperationException">The range exceeds the limits of a list.</exception>
    public static ValueTask<KvPage> ReadAsync<TState>(
        KvRange range,
        TState state,
        Func<TState, KvRange, ValueTask<KvPage>> readPage,
        Func<string, Exception>? tooLong = null
    ) =>
        range.HasLimit
            ? readPage(state, range)
            : ReadAllAsync(range.InPages(), state, readPage, tooLong);

    private static async ValueTask<KvPage> ReadAllAsync<TState>(
        KvRange range,
        TState state,
        Func<TState, KvRange, ValueTask<KvPage>> readPage,
        Func<string, Exception>? tooLong
    )
    {
        var page = await readPage(state, range);
        if (page.Next is null)
        {
            return page;
        }

        List<KvEntry> all = [.. page.Entries];
        var bytes = SizeOf(page);
        while (page.Next is { } next)
        {
            page = await readPage(state, range.ContinueAt(next));
            all.AddRange(page.Entries);
            bytes += SizeOf(page);
            if (WholeList.Exceeds(all.Count, bytes))
            {
                var message = WholeList.DescribeExcess("keys");
                throw tooLong?.Invoke(message) ?? new InvalidOperationException(message);
            }
        }

        return new(all, null);
    }

    /// <summary>Returns the memory of a page, without the blobs that it has not loaded.</summary>
    public static long SizeOf(KvPage page) =>
        page.Entries.Sum(entry =>
            entry.Key.Span.Length + (UnloadedBlob.Is(entry.Value) ? 0L : entry.Value.Length)
        );
}
