using Microsoft.Extensions.DependencyInjection;
using Waverless.EndToEnd.Hosts;
using Waverless.Entities;
using Waverless.Kv;

namespace Waverless.EndToEnd.Entities;

/// <summary>Changes through the management API keep the indexes correct or are rejected.</summary>
public sealed class KeyEditTests : IAsyncLifetime
{
    private const string Key = "seat_1";
    private const string State = "~index/seat_*/.ready";

    private static readonly Seat First = new(1, "a", "ann");
    private static readonly Seat Second = new(2, "a", "bob");

    private OperatedHost _host = null!;

    public async ValueTask InitializeAsync()
    {
        _host = await OperatedHost.StartAsync();
        await _host.Store.SaveManyAsync([First, Second]);
    }

    public ValueTask DisposeAsync() => _host.DisposeAsync();

    [Fact]
    public async Task Writes_and_deletions_update_the_indexes()
    {
        const string Json = """{ "id": 1, "row": "b", "owner": "ann", "note": "kept" }""";

        (await _host.PutAsync(Key, Json)).EnsureSuccessStatusCode();
        (
            await _host.PutAsync("seat_3", """{"id":3,"row":"b"}""", "&ttl=3600")
        ).EnsureSuccessStatusCode();
        (await _host.DeleteAsync("seat_2")).EnsureSuccessStatusCode();

        Assert.Equal([First with { Row = "b" }, new Seat(3, "b", null)], await SeatsAsync(_host));
        Assert.Equal(Json, await _host.Store.GetTextAsync(Key));
        Assert.NotEqual(
            0,
            (await _host.Store.GetAsync("~index/seat_*/Row/=b!seat_3"))!.Value.DeadlineMs
        );
        Assert.Empty(await _host.CheckAsync());
    }

    [Fact]
    public async Task Undoing_restores_the_expiry_and_refuses_an_expired_value()
    {
        var (store, until) = (_host.Store, DateTimeOffset.UtcNow.AddDays(1));
        await store.CommitAsync(
            new KvBatch()
                .Set("valid", "a"u8, until)
                .Set("over", "a"u8, until.AddDays(-2))
                .Set("erased", "a"u8)
        );
        await store.EraseAsync("erased");
        var change = await store.CommitAsync(new KvBatch().Set("valid", "b"u8).Set("over", "b"u8));

        (await _host.UndoAsync("valid", change)).EnsureSuccessStatusCode();
        await _host.UndoAsync("over", change);

        Assert.Equal(
            until.ToUnixTimeMilliseconds(),
            (await store.GetAsync("valid"))!.Value.DeadlineMs,
            60_000.0
        );
        Assert.NotEqual("a", await store.GetTextAsync("over"));
        Assert.Empty(await _host.CheckAsync());
    }

    [Fact]
    public async Task Undoing_restores_the_index_entries()
    {
        var moved = await _host.Store.SaveAsync(First with { Row = "z" });
        var deleted = await _host.Store.DeleteAsync(Seat.KeyOf(2));
        var added = await _host.Store.SaveAsync(new Seat(3, "c", null));

        (await _host.UndoAsync(Key, moved)).EnsureSuccessStatusCode();
        (await _host.UndoAsync("seat_2", deleted)).EnsureSuccessStatusCode();
        (await _host.UndoAsync("seat_3", added)).EnsureSuccessStatusCode();

        Assert.Equal([First, Second], await SeatsAsync(_host));
        Assert.Empty(await _host.CheckAsync());
    }

    [Theory]
    [InlineData(Key, "{", "", 400, "not a valid Seat")]
    [InlineData(Key, """{"id":7,"row":"b"}""", "", 400, "'seat_7'")]
    [InlineData(Key, """{"id":1,"row":"b","owner":"bob"}""", "", 409, "same Owner")]
    [InlineData(Key, """{"id":1,"row":"b"}""", "&revision=0", 409, "revision")]
    [InlineData(Key, null, "&revision=0&past=true", 409, "revision")]
    [InlineData("~index/seat_*/Row/=a!seat_1", null, "", 400, State)]
    [InlineData("~index/seat_*/Row/=a!seat_9", "{}", "", 400, State)]
    [InlineData(State, "Row", "", 400, "empty value")]
    [InlineData(State, null, "", 400, "empty value")]
    public async Task A_rejected_change_writes_nothing(
        string key,
        string? value,
        string query,
        int status,
        string reason
    )
    {
        var before = await _host.Store.GetRevisionAsync();

        var response = await (
            value is null ? _host.DeleteAsync(key, query) : _host.PutAsync(key, value, query)
        );

        await response.AssertProblemAsync(
            status,
            status == 400 ? "bad_request" : "condition_failed",
            reason
        );
        Assert.Equal(before, await _host.Store.GetRevisionAsync());
    }

    [Fact]
    public async Task A_blob_cannot_replace_an_entity()
    {
        var response = await _host.PutAsync(Key, new string(' ', (1024 * 1024) + 1));

        await response.AssertProblemAsync(400, "bad_request", "not a valid Seat");
    }

    [Fact]
    public async Task A_damaged_entity_can_be_replaced_or_deleted()
    {
        await _host.DamageAsync(Key, "{");
        await _host.DamageAsync("seat_2", "{");

        (
            await _host.PutAsync(Key, """{"id":1,"row":"c","owner":"ann"}""")
        ).EnsureSuccessStatusCode();
        (await _host.DeleteAsync("seat_2")).EnsureSuccessStatusCode();

        Assert.Equal([First with { Row = "c" }], await SeatsAsync(_host));
        Assert.Empty(await _host.CheckAsync());
    }

    [Fact]
    public async Task A_node_without_the_type_deletes_entities_and_rejects_writes()
    {
        await using var other = await OperatedHost.StartAsync();
        await _host.CopyToAsync(other);

        var response = await other.PutAsync(Key, """{"id":1,"row":"b"}""");
        (await other.DeleteAsync("seat_2")).EnsureSuccessStatusCode();

        await response.AssertProblemAsync(400, "bad_request", "BuildIndexes<T>(\"shop\")");
        Assert.Equal([First], await SeatsAsync(other));
    }

    [Fact]
    public async Task The_declaration_of_a_function_registers_the_type()
    {
        await using var other = await OperatedHost.StartAsync(waverless =>
            waverless.AddFunction("shop/seats", () => "", f => f.Reads<Seat>())
        );
        await _host.CopyToAsync(other);

        (await other.PutAsync(Key, """{"id":1,"row":"b"}""")).EnsureSuccessStatusCode();

        Assert.Equal([Second, new Seat(1, "b", null)], await SeatsAsync(other));
    }

    [Theory]
    [InlineData(true, false)]
    [InlineData(false, false)]
    [InlineData(true, true)]
    public async Task Erasing_a_key_leaves_no_index_key(
        bool isOperator,
        bool isDeletedWithoutIndexes
    )
    {
        const string Removed = "~index/seat_*/Removed/=x!seat_1";
        await _host.Store.SetTextAsync(Removed, "{}");
        if (isDeletedWithoutIndexes)
        {
            await _host.DamageAsync(Key, null);
        }

        Assert.True(
            isOperator
                ? (await _host.DeleteAsync(Key, "&past=true")).IsSuccessStatusCode
                : (await _host.Store.EraseAsync(Key)).IsCommitted
        );

        await _host.Store.SetTextAsync("end", "");
        var logged = _host
            .Store.WatchAsync()
            .Select(change => $"{change.Key}")
            .TakeWhile(key => key != "end");
        foreach (var keys in new[] { await _host.KeysAsync("~index/"), await logged.ToListAsync() })
        {
            Assert.DoesNotContain(keys, key => key.EndsWith("!seat_1", StringComparison.Ordinal));
            Assert.Equal(2, keys.Count(key => key.EndsWith("!seat_2", StringComparison.Ordinal)));
        }
    }

    [Fact]
    public async Task Non_entity_keys_that_match_the_pattern_are_written_unchanged()
    {
        await _host.Store.SaveAsync(new Hall("red", 5));

        (await _host.PutAsync("hall-count", "1")).EnsureSuccessStatusCode();
        (
            await _host.PutAsync("hall-blue", """{"name":"blue","size":9}""")
        ).EnsureSuccessStatusCode();
        (await _host.DeleteAsync("hall-count")).EnsureSuccessStatusCode();

        await (await _host.PutAsync("hall-red", "1")).AssertProblemAsync(
            400,
            "bad_request",
            "Hall"
        );
        Assert.Equal(2, await _host.Store.Query<Hall>().OrderBy(Hall.By.Size).CountAsync());
        Assert.Empty(await _host.CheckAsync());
    }

    [Fact]
    public async Task After_a_migration_a_value_needs_its_version()
    {
        await _host.Store.SaveAsync(new Fare(1, "a", 100, "x"));

        var response = await _host.PutAsync("fare_1", """{"id":1,"zone":"b","price":5}""");
        (
            await _host.PutAsync("fare_1", """{"~version":2,"id":1,"zone":"b","price":7}""")
        ).EnsureSuccessStatusCode();

        await response.AssertProblemAsync(400, "bad_request", "\"~version\":2");
        Assert.Equal(1, await _host.Store.Query<Fare>().Where(Fare.By.Price == 7).CountAsync());
    }

    [Theory]
    [InlineData(Key, null, "contains 'seat_1', which does not exist", null)]
    [InlineData(
        Key,
        """{"id":1,"row":"a","owner":"ann","x":1}""",
        "outdated copy of 'seat_1'",
        null
    )]
    [InlineData("seat_3", """{"id":3,"row":"a"}""", "lacks 'seat_3'", "lacks entries: 1")]
    [InlineData("~index/seat_*/Row/=a!seat_1", null, "lacks 'seat_1'", "lacks entries: 1")]
    [InlineData(
        "~index/seat_*/Row/=b!seat_1",
        """{"id":1,"row":"a","owner":"ann"}""",
        "'seat_1' under the wrong values",
        "surplus entries: 1"
    )]
    public async Task The_integrity_check_finds_a_wrong_index_and_names_the_repair(
        string key,
        string? value,
        string defect,
        string? withoutType
    )
    {
        await _host.DamageAsync(key, value);
        await using var other = await OperatedHost.StartAsync();
        await _host.CopyToAsync(other);

        Assert.All([await _host.CheckAsync(), await other.CheckAsync()], Assert.NotEmpty);
        Assert.All(await _host.CheckAsync(), found => Assert.Contains(defect, found));
        Assert.All(
            await other.CheckAsync(),
            found => Assert.Contains(withoutType ?? defect, found)
        );
        Assert.Contains($"set '{State}' to an empty value", (await _host.CheckAsync())[0]);

        (await _host.PutAsync(State, "")).EnsureSuccessStatusCode();
        var expected = await _host.Store.Query<Seat>().AllAsync().ToListAsync();
        Assert.Equal(expected, await SeatsAsync(_host));
        await _host.WaitForStateAsync(State, "Row");
        Assert.Equal(expected, await SeatsAsync(_host));
        Assert.Empty(await _host.CheckAsync());
    }

    private static ValueTask<List<Seat>> SeatsAsync(OperatedHost host) =>
        host.Store.Query<Seat>().OrderBy(Seat.By.Row).AllAsync().ToListAsync();
}

[Entity("seat_{Id}")]
internal sealed partial record Seat(
    int Id,
    [property: Index] string Row,
    [property: Index(IsUnique = true)] string? Owner
);

[Entity("hall-{Name}")]
internal sealed partial record Hall(string Name, [property: Index] int Size);
