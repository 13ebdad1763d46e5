using Waverless.Kv;

namespace Waverless.Testing.Contracts.Objects;

/// <summary>An object store returns exactly the objects and bytes that were written.</summary>
internal sealed class ObjectContract : CaseGroup
{
    private ObjectStoreContract _suite = null!;
    private IObjectStore _store = null!;

    public override async Task SetUpAsync(ContractSuite suite)
    {
        _suite = (ObjectStoreContract)suite;
        _store = await _suite.CreateStore();
    }

    public override Task TearDownAsync() => ReleaseAsync(_store);

    [Case(0)]
    [Case(1)]
    [Case(16 << 20)]
    public async Task An_object_is_read_as_it_was_written(int length)
    {
        var bytes = BytesOf(length);
        await _store.WriteAsync("a/b", bytes, Ct);

        var (entry, read) = await ReadAsync("a/b");

        Assert.Equal(("a/b", length), (entry.Name, entry.Length));
        Assert.True(bytes.AsSpan().SequenceEqual(read), "The bytes differ.");
        Assert.Equal([entry], await _store.ListAsync("", Ct).ToListAsync(Ct));
    }

    [Case(0)]
    [Case(1)]
    [Case(100)]
    public async Task A_range_ends_at_its_count_or_at_the_end_of_the_object(int length)
    {
        var bytes = BytesOf(length);
        await _store.WriteAsync("a", bytes, Ct);
        var (whole, _) = await ReadAsync("a");

        foreach (var offset in new[] { 0, length / 2, Math.Max(length - 1, 0), length }.Distinct())
        {
            foreach (var count in new[] { 0, 1, length, 1L << 32, long.MaxValue }.Distinct())
            {
                var (entry, read) = await ReadAsync("a", offset, count);
                Assert.Equal(whole, entry);
                Assert.Equal(bytes.Skip(offset).Take((int)Math.Min(count, length)), read);
            }
        }
    }

    [Case]
    public async Task A_missing_object_and_a_folder_are_read_as_null()
    {
        await _store.WriteAsync("folder/a", BytesOf(1), Ct);

        foreach (var name in new[] { "a", "other/a", "folder/b", "folder" })
        {
            Assert.Null(await _store.OpenReadAsync(name, 0, long.MaxValue, Ct));
            Assert.Null(await _store.OpenReadAsync(name, 0, 0, Ct));
        }
    }

    [Case(0)]
    [Case(1)]
    public async Task A_deletion_removes_only_its_object_and_can_be_repeated(int length)
    {
        await _store.WriteAsync("a/b", BytesOf(length), Ct);
        await _store.WriteAsync("a/bc", BytesOf(length), Ct);

        await _store.DeleteAsync("a/b", Ct);
        await _store.DeleteAsync("a/b", Ct);
        await _store.DeleteAsync("never/written", Ct);

        Assert.Null(await _store.OpenReadAsync("a/b", 0, 1, Ct));
        Assert.Equal(["a/bc"], await NamesAsync(""));
    }

    [Case]
    public async Task A_write_stores_only_its_slice_and_keeps_no_memory()
    {
        var bytes = BytesOf(100);
        await _store.WriteAsync("a", bytes.AsMemory(10, 20), Ct);
        await _store.WriteAsync("empty", default, Ct);
        Array.Clear(bytes);

        Assert.Equal(BytesOf(100)[10..30], (await ReadAsync("a")).Bytes);
        Assert.Empty((await ReadAsync("empty")).Bytes);
    }

    [Case]
    public async Task Concurrent_writes_of_the_same_content_leave_one_whole_object()
    {
        var bytes = BytesOf(100_000);

        await Task.WhenAll(
            Enumerable
                .Range(0, 4)
                .Select(_ => Task.Run(() => _store.WriteAsync("a", bytes, Ct).AsTask()))
        );

        Assert.Equal(bytes, (await ReadAsync("a")).Bytes);
        Assert.Equal(["a"], await NamesAsync(""));
    }

    [Case]
    public async Task A_cancelled_write_leaves_the_object_whole_or_absent()
    {
        var bytes = BytesOf(1 << 20);
        using var cancel = new CancellationTokenSource();
        var writing = _store.WriteAsync("a", bytes, cancel.Token).AsTask();
        await cancel.CancelAsync();
        await writing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        Assert.False(writing.IsFaulted, $"{writing.Exception}");
        if (writing.IsCompletedSuccessfully || await NamesAsync("") is not [])
        {
            Assert.Equal(bytes, (await ReadAsync("a")).Bytes);
        }
    }

    [Case]
    public async Task A_list_has_the_names_that_begin_with_its_prefix()
    {
        string[] names = ["a/b/c", "a/bc", "a/d", "ab/c", "b"];
        Assert.Empty(await NamesAsync(""));
        foreach (var name in names)
        {
            await _store.WriteAsync(name, BytesOf(1), Ct);
        }

        foreach (var prefix in new[] { "", "a", "a/", "a/b", "a/b/", "a/b/c", "A", "c", "c/d/" })
        {
            Assert.Equal(
                names.Where(name => name.StartsWith(prefix, StringComparison.Ordinal)),
                await NamesAsync(prefix)
            );
        }
    }

    [Case("two words/ a b.csv")]
    [Case("a+b/c=d&e;f,g")]
    [Case("a%20b/100%#")]
    [Case("größe/日本語 😀")]
    [Case("a.b/..c")]
    public async Task A_name_is_kept_exactly(string name)
    {
        await _store.WriteAsync(name, BytesOf(3), Ct);

        Assert.Equal([name], await NamesAsync(name[..5]));
        Assert.Equal(BytesOf(3), (await ReadAsync(name)).Bytes);
        await _store.DeleteAsync(name, Ct);
        Assert.Empty(await NamesAsync(""));
    }

    [Case]
    public async Task A_long_list_has_each_object_once_while_its_objects_are_deleted()
    {
        var names = Enumerable.Range(0, _suite.ListLength).Select(i => $"{i % 3}/{i}").ToList();
        await Parallel.ForEachAsync(
            names,
            Ct,
            (name, ct) => _store.WriteAsync(name, BytesOf(1), ct)
        );

        var listed = new List<string>();
        await foreach (var entry in _store.ListAsync("", Ct))
        {
            listed.Add(entry.Name);
            await _store.DeleteAsync(entry.Name, Ct);
        }

        Assert.Equal(names.Order(StringComparer.Ordinal), listed.Order(StringComparer.Ordinal));
        Assert.Empty(await NamesAsync(""));
    }

    private static byte[] BytesOf(int length)
    {
        var bytes = new byte[length];
        new Random(length).NextBytes(bytes);
        return bytes;
    }

    private async Task<(ObjectEntry Entry, byte[] Bytes)> ReadAsync(
        string name,
        long offset = 0,
        long count = long.MaxValue
    )
    {
        var content = await _store.OpenReadAsync(name, offset, count, Ct);
        Assert.NotNull(content);
        await using var stream = content.Stream;
        using var bytes = new MemoryStream();
        await stream.CopyToAsync(bytes, Ct);
        return (content.Entry, bytes.ToArray());
    }

    private async Task<List<string>> NamesAsync(string prefix) =>
        await _store
            .ListAsync(prefix, Ct)
            .Select(entry => entry.Name)
            .Order(StringComparer.Ordinal)
            .ToListAsync(Ct);
}
