using System.Text;
using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Testing.Guests;

/// <summary>Runs a guest that passes its input to one import, and passes the result or error on.</summary>
public sealed class GuestResultTests
{
    private const int KeyTag = 1;
    private const int PrefixTag = 7;

    private const string Source = """
        (module
          (import "waverless" "stream_read" (func $read (param i32 i32 i32) (result i32)))
          (import "waverless" "stream_write" (func $write (param i32 i32 i32) (result i32)))
          (import "waverless" "error_read" (func $error (param i32 i32) (result i32)))
          (import "waverless" "fail" (func $fail (param i32 i32 i32 i64)))
          (import "waverless" "event_next" (func $event (param i32 i32) (result i32)))
          (import "waverless" "secret_get" (func $secret (param i32 i32 i32 i32) (result i32)))
          (import "waverless" "kv_get" (func $get (param i32 i32 i32 i32 i32) (result i32)))
          (import "waverless" "kv_get_many" (func $many (param i32 i32 i32 i32) (result i32)))
          (import "waverless" "kv_scan" (func $scan (param i32 i32 i32 i32) (result i32)))
          (import "waverless" "kv_delete" (func $delete (param i32 i32 i32) (result i32)))
          (import "waverless" "call" (func $call (param i32 i32 i32 i32 i32 i32 i32 i32) (result i32)))
          (memory (export "memory") 16)
          (func $in (result i32 i32) (i32.const 8) (call $read (i32.const 1) (i32.const 8) (i32.const 99)))
          (func $out (result i32 i32) (i32.const 128) (i32.const 1000000))
          (func $none (result i32 i32) (i32.const 0) (i32.const 0))
          (func $end (param $code i32)
            (if (i32.lt_s (local.get $code) (i32.const 0))
              (then (call $fail (local.get $code) (i32.const 128) (call $error (call $out)) (i64.const 0))))
            (drop (call $write (i32.const 2) (i32.const 128) (local.get $code))))
          (func (export "get") call $in call $out i32.const 0 call $get call $end)
          (func (export "many") call $in call $out call $many call $end)
          (func (export "scan") call $in call $out call $scan call $end)
          (func (export "remove") i32.const 0 call $in call $delete call $end)
          (func (export "secret") call $in call $out call $secret call $end)
          (func (export "changed") call $out call $event call $end)
          (func (export "relay") call $in call $none call $none call $out call $call call $end))
        """;

    private const string Manifest = """
        partition: 8
        fns:
          get: {rpc: , kvs: {"b_{}": [get]}}
          many: {rpc: , kvs: {"b_{}": [get]}}
          scan: {rpc: , kvs: {"b_{}": [get], "k_{}_{}": {ops: [get], partition: 0}}}
          remove: {rpc: , kvs: {"k_{}_{}": {ops: [delete], partition: 0}}}
          secret: {rpc: , secrets: [unset]}
          changed: {kvs: {"b_{}": [get]}, condition: {kv_set: 0}, value: at_event}
          relay: {rpc: }
        """;

    [Fact]
    public async Task A_scan_with_keys_only_returns_neither_values_nor_blobs()
    {
        const int KeysOnlyTag = 58;
        await using var node = await StartAsync();
        using var content = new MemoryStream(new byte[3_000_000]);
        await node.Store.SetBlobAsync("b_1", content);
        await node.Store.SetTextAsync("b_2", "value");
        byte[] options =
        [
            .. BitConverter.GetBytes(PrefixTag),
            .. BitConverter.GetBytes(2),
            .. "b_"u8,
            .. BitConverter.GetBytes(KeysOnlyTag),
            .. BitConverter.GetBytes(sizeof(long)),
            .. BitConverter.GetBytes(1L),
        ];

        var result = await node.TryAsync("scan", options);

        Assert.Null(result.Error);
        Assert.Matches("(?s)b_1.*b_2", result.Text);
        Assert.DoesNotContain("value", result.Text);
        Assert.InRange(result.Body.Length, 1, 200);
    }

    [Fact]
    public async Task A_scan_finds_the_keys_of_other_partitions_in_order()
    {
        await using var node = await StartAsync();
        foreach (var tenant in "abcdef")
        {
            await node.Store.SetTextAsync($"k_{tenant}_1", "x");
            Assert.Contains(
                $"k_{tenant}_1",
                await ReadAsync(node, "scan", PrefixTag, $"k_{tenant}_")
            );
        }

        Assert.Matches(
            "(?s)k_a_1.*k_b_1.*k_c_1.*k_d_1.*k_e_1.*k_f_1",
            await ReadAsync(node, "scan", PrefixTag, "k_")
        );
    }

    [Fact]
    public async Task A_read_of_a_blob_returns_its_content_and_an_event_has_no_value()
    {
        await using var node = await StartAsync();
        var content = new string('x', 300_000) + "end";
        var store = node.Store;
        await using var writer = await store.OpenBlobWriteAsync("b_1");
        await writer.WriteAsync(Encoding.UTF8.GetBytes(content));
        await store.CommitAsync(new KvBatch().SetBlob(await writer.CompleteAsync()));
        await node.Host.RunUntilIdleAsync();

        Assert.Equal(content, (await node.TryAsync("get", [.. "b_1"u8])).Text);
        Assert.Contains(
            content,
            await ReadAsync(node, "many", KeyTag, "b_1"),
            StringComparison.Ordinal
        );
        Assert.Contains(
            content,
            await ReadAsync(node, "scan", PrefixTag, "b_"),
            StringComparison.Ordinal
        );
        Assert.DoesNotContain("wvblob", Assert.Single(node.ResponsesOf("guest/changed")));
    }

    [Theory]
    [InlineData("relay", "nope", InvocationStatus.Failed, "nope")]
    [InlineData("secret", "unset", InvocationStatus.Failed, "unset")]
    [InlineData("remove", "k_a_1", InvocationStatus.PermissionDenied, "runs in partition 0")]
    public async Task An_error_keeps_its_status_only_if_it_describes_the_invocation(
        string function,
        string input,
        InvocationStatus status,
        string reason
    )
    {
        await using var node = await StartAsync();

        var result = await node.TryAsync(function, Encoding.UTF8.GetBytes(input));

        Assert.Equal(status, result.Status);
        Assert.Contains(reason, result.Error);
    }

    private static async Task<string> ReadAsync(
        GuestNode node,
        string function,
        int tag,
        string key
    )
    {
        byte[] field =
        [
            .. BitConverter.GetBytes(tag),
            .. BitConverter.GetBytes(key.Length),
            .. Encoding.UTF8.GetBytes(key),
        ];
        var result = await node.TryAsync(function, field);
        Assert.Null(result.Error);
        return result.Text;
    }

    private static Task<GuestNode> StartAsync() =>
        GuestNode.StartAsync(
            AppSource.FromFiles([
                new("app.wasm", Wasmtime.Module.ConvertText(Source)),
                new("app.yaml", Encoding.UTF8.GetBytes(Manifest)),
            ])
        );
}
