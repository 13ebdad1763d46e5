using System.Security.Claims;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.AspNetCore.Hosts;
using Waverless.AspNetCore.Outbound;
using Waverless.Invocations;

namespace Waverless.AspNetCore.Guests;

public sealed class GuestReplayTests
{
    private const string Refused = "that were not recorded";

    private const string Source = """
        (module
          (import "waverless" "field_get" (func $field (param i32 i32 i32 i32) (result i32)))
          (import "waverless" "secret_get" (func $secret (param i32 i32 i32 i32) (result i32)))
          (import "waverless" "stream_write" (func $write (param i32 i32 i32) (result i32)))
          (import "waverless" "kv_set" (func $set (param i32 i32 i32 i32 i32 i32 i32) (result i32)))
          (import "waverless" "message_send" (func $send (param i32 i32 i32 i32 i32 i32 i32) (result i32)))
          (memory (export "memory") 1)
          (data (i32.const 100) "KEYwork")
          (func (export "work"))
          (func (export "key")
            i32.const 2 i32.const 0 i32.const 0 i32.const 21 i32.const 0 i32.const 64 call $field
            call $write drop)
          (func (export "leak") (local i32)
            i32.const 100 i32.const 3 i32.const 0 i32.const 64 call $secret local.set 0
            i32.const 0 i32.const 0 local.get 0 i32.const 0 local.get 0 i32.const 0 i32.const 0 call $set drop
            i32.const 0 i32.const 103 i32.const 4 i32.const 0 local.get 0 i32.const 0 i32.const 0
            call $send drop
            i32.const 2 i32.const 0 local.get 0 call $write drop))
        """;

    [FullRunTheory]
    [InlineData("imports", "X-Tenant", "none", Refused)]
    [InlineData("component", "Cookie", "none", Refused)]
    [InlineData("component", "X-Tenant", "respond-async", Refused)]
    [InlineData("component", "User-Agent", "none", "hello")]
    [InlineData("command", "X-Tenant", "none", Refused)]
    public async Task A_guest_is_replayed_only_if_it_has_received_no_headers_of_its_own(
        string module,
        string header,
        string preference,
        string expected
    )
    {
        await using var node = await WebGuest.StartAsync("fns: {web: {http.any: }}", module);
        await node.Client.AskAsync(
            "POST /app/web?print=hello",
            null,
            (header, "a"),
            ("Prefer", preference)
        );

        var entry = await node.Client.FindInvocationAsync();

        Assert.Matches(expected, await node.Client.AskAsync($"POST {entry}/replay"));
    }

    [Theory]
    [InlineData(null, "full", "tenant7")]
    [InlineData(null, "metadata", Refused)]
    [InlineData("password", "full", Refused)]
    public async Task A_replay_loses_neither_the_partition_key_nor_the_user(
        string? authentication,
        string history,
        string expected
    )
    {
        await using var node = await WebNode.StartAsync(_ => { });
        await node.DeployGuestAsync("app", $"history: {history}, fns: {{key: {{rpc: }}}}", Source);
        var request = new InvocationRequest("app/key")
        {
            PartitionKey = "tenant7",
            User = new(new ClaimsIdentity(authentication)),
        };
        await node
            .Services.GetRequiredService<IFunctionInvoker>()
            .InvokeAsync(request, TestContext.Current.CancellationToken);

        var entry = await node.Client.FindInvocationAsync();

        Assert.Matches(expected, await node.Client.AskAsync($"POST {entry}/replay"));
    }

    [Fact]
    public async Task A_dry_run_masks_secrets_in_the_output_keys_values_and_messages()
    {
        await using var node = await WebNode.StartAsync(
            _ => { },
            build: b => b.Configuration["Waverless:Secrets:app:KEY"] = "s3cr3t"
        );
        await node.DeployGuestAsync(
            "app",
            "secrets: [KEY], fns: {work: {messages: }, leak: {rpc: , sends: [work], kvs: {'s{}': [set]}}}",
            Source
        );
        await node.RunAsync("app/leak");
        var entry = await node.FindEntryAsync("invocations", "app/leak");

        var shown = await node.Client.AskAsync($"POST {entry}/replay?dryRun=true");

        Assert.DoesNotMatch("s3cr3t", shown);
        Assert.Equal(4, shown.AsSpan().Count(SensitiveFields.Mask));
    }
}
