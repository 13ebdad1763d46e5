using Google.Protobuf;
using Waverless.Invocations;
using Waverless.Processes.Original.Wire;

namespace Waverless.Processes.Original;

/// <summary>Keys with several values are written, read, deleted and triggered as one key.</summary>
public sealed class OriginalKvTests
{
    private const string Functions = """
        work: {rpc: , kvs: {"item_{}": [set, get, delete]}}
        on_item: {condition: {kv_set: 0}, kvs: {"item_{}": [get]}}
        on_write: {kvs: {"item_{}": [trigger_by_write]}}
        drop: {rpc: , kvs: {"item_{}": [delete]}}
        """;

    [Fact]
    public async Task Values_are_read_by_index_and_deleted_with_their_key()
    {
        await using var original = await OriginalNode.StartAsync(
            """work: {rpc: , kvs: {"item_{}": [set, get, delete]}}"""
        );
        var calling = original.Node.CallAsync("work");
        using var app = await original.IntroduceAsync();
        var (task, call) = await app.CalledAsync();
        var source = call.SrcTaskId;
        var stored = await app.AskAsync(Set(source, "item_a", "zero", "", "two"));
        Assert.Equal("item_a", stored.PutOrDel.Kv.Key.ToStringUtf8());

        var read = (await app.AskAsync(Get(source, "item_a", 2, 0, 1, 3, 2))).Get;
        Assert.Equal([2u, 0u, 1u], read.Idxs);
        Assert.Equal(["two", "zero", ""], read.Values.Select(value => value.ToStringUtf8()));

        var deleted = (await app.AskAsync(Delete(source, "item_a"))).PutOrDel.Kv;
        Assert.Equal(["zero", "", "two"], deleted.Values.Select(value => value.ToStringUtf8()));
        Assert.Empty((await app.AskAsync(Get(source, "item_a", 0))).Get.Idxs);
        Assert.Empty((await app.AskAsync(Delete(source, "item_a"))).PutOrDel.Kv.Values);
        await app.RespondAsync(task, "{}");
        Assert.True((await calling).IsCompleted);
    }

    [Fact]
    public async Task A_write_commits_at_once_and_starts_each_function_once_with_the_key()
    {
        await using var original = await OriginalNode.StartAsync(Functions);
        var calling = original.Node.CallAsync("work");
        using var app = await original.IntroduceAsync();
        var (work, call) = await app.CalledAsync();
        var write = await app.RequestAsync(Set(call.SrcTaskId, "item_a", "1", "2", "3"));

        // The write triggers functions while the writing function is still running. Their calls and
        // the answer to the write arrive in any order.
        var started = new Dictionary<string, (int Task, FuncCallReq Call)>();
        for (var isWritten = false; !isWritten || started.Count < 2; )
        {
            var (kind, task, body) = await app.ReadAsync();
            isWritten |= (kind, task) == (6, write);
            if (kind == 2)
            {
                var next = FuncCallReq.Parser.ParseFrom(body);
                started.Add(next.Func, (task, next));
            }
        }

        Assert.Equal(["on_item", "on_write"], started.Keys.Order());
        foreach (var (task, started1) in started.Values)
        {
            var expected =
                $$"""{"src_called_by":0,"src_taskid":{{task}},"trigger_data_key":"item_a"}""";
            Assert.Equal(expected, started1.ArgStr);
            var read = await app.AskAsync(Get(started1.SrcTaskId, "item_a", 2));
            Assert.Equal("3", Assert.Single(read.Get.Values).ToStringUtf8());
            await app.RespondAsync(task, "{}");
        }

        await app.RespondAsync(work, "{}");
        Assert.True((await calling).IsCompleted);
    }

    [Fact]
    public async Task An_aborted_atomic_function_commits_no_writes()
    {
        await using var original = await OriginalNode.StartAsync(
            """
            write: {rpc: , commit: atomic, kvs: {"item_{}": [set, get]}}
            read: {rpc: , kvs: {"item_{}": [get]}}
            """
        );
        var writing = original.Node.CallAsync("write");
        using var app = await original.IntroduceAsync();
        var (_, write) = await app.CalledAsync();
        await app.AskAsync(Set(write.SrcTaskId, "item_a", "x"));
        Assert.Single((await app.AskAsync(Get(write.SrcTaskId, "item_a", 0))).Get.Idxs);
        await app.RequestAsync(Set(write.SrcTaskId, "secret_1", "x"));
        Assert.Equal(InvocationStatus.PermissionDenied, (await writing).Status);

        var reading = original.Node.CallAsync("read");
        var (task, read) = await app.CalledAsync();
        Assert.Empty((await app.AskAsync(Get(read.SrcTaskId, "item_a", 0))).Get.Idxs);
        await app.RespondAsync(task, "{}");
        Assert.True((await reading).IsCompleted);
    }

    [Fact]
    public async Task Deleting_a_key_needs_no_read_permission()
    {
        await using var original = await OriginalNode.StartAsync(
            """drop: {rpc: , kvs: {"item_{}": [delete]}}"""
        );
        var calling = original.Node.CallAsync("drop");
        using var app = await original.IntroduceAsync();
        var (task, call) = await app.CalledAsync();
        var deleted = await app.AskAsync(Delete(call.SrcTaskId, "item_a"));
        Assert.Equal("item_a", deleted.PutOrDel.Kv.Key.ToStringUtf8());
        await app.RespondAsync(task, "{}");
        Assert.True((await calling).IsCompleted);
    }

    [Fact]
    public async Task A_refused_write_ends_its_call_with_the_reason()
    {
        await using var original = await OriginalNode.StartAsync();
        var calling = original.Node.CallAsync("echo");
        using var app = await original.IntroduceAsync();
        var (_, call) = await app.CalledAsync();
        await app.RequestAsync(Set(call.SrcTaskId, "secret_1", "x"));
        var result = await calling;
        Assert.Equal(InvocationStatus.PermissionDenied, result.Status);
        Assert.Contains("secret_1", result.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_read_for_an_unknown_call_gets_an_empty_response()
    {
        await using var original = await OriginalNode.StartAsync();
        var calling = original.Node.CallAsync("echo");
        using var app = await original.IntroduceAsync();
        var (task, _) = await app.CalledAsync();
        var response = await app.AskAsync(Get(new FnTaskId { TaskId = 99 }, "item_a", 0));
        Assert.Empty(response.Get.Values);
        Assert.Equal(KvResponse.RespOneofCase.Get, (await app.AskAsync(Get(null, "a"))).RespCase);
        await app.RespondAsync(99, "{}");
        await app.RespondAsync(task, "{}");
        Assert.True((await calling).IsCompleted);
    }

    private static KvRequest Set(FnTaskId source, string key, params string[] values)
    {
        var pair = new KvPair { Key = ByteString.CopyFromUtf8(key) };
        pair.Values.Add(values.Select(ByteString.CopyFromUtf8));
        return new()
        {
            Set = new() { SrcTaskId = source, Kv = pair },
        };
    }

    private static KvRequest Get(FnTaskId? source, string key, params uint[] indexes)
    {
        var get = new KvGetRequest { SrcTaskId = source, Range = Range(key) };
        get.Idxs.Add(indexes);
        return new() { Get = get };
    }

    private static KvRequest Delete(FnTaskId source, string key) =>
        new()
        {
            Delete = new() { SrcTaskId = source, Range = Range(key) },
        };

    private static KeyRange Range(string key) => new() { Start = ByteString.CopyFromUtf8(key) };
}
