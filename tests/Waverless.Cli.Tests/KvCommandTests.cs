using Microsoft.Extensions.DependencyInjection;
using Waverless.Cli.Hosts;
using Waverless.Kv;

namespace Waverless.Cli;

public sealed class KvCommandTests(ToolNode node) : IClassFixture<ToolNode>
{
    [Fact]
    public async Task A_key_is_written_read_listed_and_removed()
    {
        (await Kv("set", "shop", "note_a", "first")).Ends(ExitCode.Ok);
        Assert.Equal("first", (await Kv("get", "shop", "note_a")).Ends(ExitCode.Ok).Out);

        var scan = (await Kv("scan", "shop", "note_a", "--json")).Ends(ExitCode.Ok).Json;
        var entry = Assert.Single(scan.GetProperty("entries").EnumerateArray());
        Assert.Equal("note_a", entry.GetProperty("key").GetString());

        (await Kv("rm", "shop", "note_a")).Ends(ExitCode.Ok);
        (await Kv("get", "shop", "note_a")).Ends(ExitCode.NotFound);
    }

    [Fact]
    public async Task Scan_lists_thousands_of_keys_up_to_the_limit_and_can_continue()
    {
        var store = node.Services.GetRequiredKeyedService<IKvStore>("shop");
        var batch = new KvBatch();
        for (var number = 0; number < 2_500; number++)
        {
            batch.Set($"many_{number:D4}", "x"u8);
        }

        Assert.True((await store.CommitAsync(batch)).IsCommitted);
        var response = (await Kv("scan", "shop", "many_", "--limit", "2400", "--json")).Json;
        var keys = response.GetProperty("entries").EnumerateArray().ToList();
        Assert.Equal(2_400, keys.Count);
        Assert.Equal("many_2399", keys[^1].GetProperty("key").GetString());
        var next = response.GetProperty("next").GetString()!;
        var rest = await Kv("scan", "shop", "many_", "--limit", "5000", "--after", next);
        Assert.Equal(101, rest.Ends(ExitCode.Ok).Lines.Length);
    }

    [Fact]
    public async Task A_binary_value_is_read_back_unchanged()
    {
        byte[] bytes = [0, 255, 10, 13, 7];
        var file = Path.Combine(node.Tool.Folder, "bytes");
        await File.WriteAllBytesAsync(file, bytes);

        (await Kv("set", "shop", "note_b", "--file", "bytes", "--ttl", "1h")).Ends(ExitCode.Ok);
        Assert.Equal(bytes, (await Kv("get", "shop", "note_b")).Bytes);
        var json = (await Kv("get", "shop", "note_b", "--json")).Ends(ExitCode.Ok).Json;
        Assert.Equal(bytes, json.GetProperty("valueBase64").GetBytesFromBase64());
        Assert.NotNull(json.GetProperty("expires").GetString());
        Assert.True(json.GetProperty("revision").GetInt64() > 0);
    }

    [Fact]
    public async Task A_binary_key_is_accepted_in_the_base64_form_that_scan_prints()
    {
        const string Key = "base64:bm90ZV//";
        (await Kv("set", "shop", Key, "odd")).Ends(ExitCode.Ok);
        var scan = (await Kv("scan", "shop", "note_")).Ends(ExitCode.Ok);
        Assert.Contains(scan.Lines, line => line.StartsWith(Key, StringComparison.Ordinal));
        Assert.Equal("odd", (await Kv("get", "shop", Key)).Ends(ExitCode.Ok).Out);
        (await Kv("rm", "shop", Key)).Ends(ExitCode.Ok);
    }

    [Fact]
    public async Task A_value_may_begin_with_an_at_sign_and_an_empty_key_is_rejected()
    {
        (await Kv("set", "shop", "note_odd", "@ada")).Ends(ExitCode.Ok);
        Assert.Equal("@ada", (await Kv("get", "shop", "note_odd")).Ends(ExitCode.Ok).Out);
        (await Kv("set", "shop", "", "x")).Ends(ExitCode.Usage);
    }

    [Fact]
    public async Task Get_with_as_of_prints_the_value_at_that_revision()
    {
        var first = (await Kv("set", "shop", "note_past", "1", "--json")).Ends(ExitCode.Ok).Json;
        (await Kv("set", "shop", "note_past", "2")).Ends(ExitCode.Ok);
        var revision = first.GetProperty("revision").ToString();
        var past = await Kv("get", "shop", "note_past", "--as-of", revision);
        Assert.Equal("1", past.Ends(ExitCode.Ok).Out);
        (await Kv("get", "shop", "note_past", "--as-of", "soon")).Ends(ExitCode.Usage);
    }

    [Fact]
    public async Task A_write_with_a_stale_revision_is_rejected()
    {
        var first = (await Kv("set", "shop", "note_c", "1", "--json")).Ends(ExitCode.Ok).Json;
        var revision = first.GetProperty("revision").ToString();
        (await Kv("set", "shop", "note_c", "2")).Ends(ExitCode.Ok);
        (await Kv("set", "shop", "note_c", "3", "--if-revision", revision)).Ends(ExitCode.Refused);
        Assert.Equal("2", (await Kv("get", "shop", "note_c")).Out);
    }

    [Fact]
    public async Task Watch_prints_changes_until_it_is_stopped()
    {
        using var stop = new CancellationTokenSource();
        var writing = WriteAsync(stop.Token);
        var response = await node.Tool.RunUntilAsync(
            text => text.Contains("note_w", StringComparison.Ordinal),
            "kv",
            "watch",
            "shop",
            "note_w"
        );
        await stop.CancelAsync();
        await writing;
        response.Ends(ExitCode.Interrupted);
        Assert.Contains("set", response.Lines[0], StringComparison.Ordinal);
    }

    [Fact]
    public async Task List_prints_the_apps_that_have_data()
    {
        (await Kv("set", "shop", "note_d", "1")).Ends(ExitCode.Ok);
        Assert.Contains("shop", (await Kv("list")).Ends(ExitCode.Ok).Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_change_is_listed_in_the_history_and_can_be_undone()
    {
        (await Kv("set", "shop", "note_e", "old")).Ends(ExitCode.Ok);
        var changed = (await Kv("set", "shop", "note_e", "new", "--json")).Ends(ExitCode.Ok).Json;
        var revision = changed.GetProperty("revision").ToString();

        var history = (await Kv("history", "shop", "note_e", "--json")).Ends(ExitCode.Ok).Json;
        Assert.Equal(2, history.GetProperty("changes").GetArrayLength());
        (await Kv("undo", "shop", "note_e", revision)).Ends(ExitCode.Ok);
        Assert.Equal("old", (await Kv("get", "shop", "note_e")).Out);
        Assert.Equal("new", (await Kv("get", "shop", "note_e", "--as-of", revision)).Out);
    }

    [Fact]
    public async Task Locks_lists_none_when_none_are_held() =>
        Assert.Contains(
            "No locks",
            (await node.Tool.RunAsync("locks")).Ends(ExitCode.Ok).Error,
            StringComparison.Ordinal
        );

    private Task<ToolResult> Kv(params string[] line) => node.Tool.RunAsync(["kv", .. line]);

    /// <summary>
    /// Writes repeatedly until the change is seen, because the start of the watch is not known.
    /// </summary>
    private async Task WriteAsync(CancellationToken ct)
    {
        for (var i = 0; !ct.IsCancellationRequested; i++)
        {
            await Kv("set", "shop", "note_w", $"{i}");
        }
    }
}
