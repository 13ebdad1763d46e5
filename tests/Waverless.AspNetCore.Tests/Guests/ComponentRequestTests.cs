using Waverless.AspNetCore.Hosts;
using Waverless.AspNetCore.Outbound;

namespace Waverless.AspNetCore.Guests;

public sealed class ComponentRequestTests
{
    private const string Manifest = "fns: {web: {http.post: {call: indirect}}}";

    [Theory]
    [InlineData(60_000, true)]
    [InlineData(1 << 20, false)]
    public async Task A_component_gets_paths_and_raw_bodies_and_its_flushes_start_no_response(
        int length,
        bool isHeld
    )
    {
        await using var node = await WebGuest.StartAsync(Manifest, "component");
        var body = GuestStreamTests.RandomBytes(length);

        using var response = await node.Client.CallAsync(
            "POST /app/web/echo",
            body,
            ("Content-Encoding", "gzip")
        );

        Assert.Equal(isHeld ? length : null, response.Content.Headers.ContentLength);
        Assert.True((await response.Content.ReadAsByteArrayAsync()).AsSpan().SequenceEqual(body));
    }

    [Fact]
    [ExpectsLog(LogId.FunctionOutput, LogId.EventFailed, LogId.DeadLetter)]
    public async Task A_queued_request_runs_the_export_for_HTTP()
    {
        const string TwoExports = """
            (component
              (import "wasi:http/types@0.2.0" (instance $types
                (export "incoming-request" (type (sub resource)))
                (export "response-outparam" (type (sub resource)))))
              (alias export $types "incoming-request" (type $request))
              (alias export $types "response-outparam" (type $out))
              (core module $code
                (func (export "handle") (param i32 i32) unreachable)
                (func (export "run") (result i32) i32.const 0))
              (core instance $core (instantiate $code))
              (func $handle (param "request" (own $request)) (param "response-out" (own $out))
                (canon lift (core func $core "handle")))
              (func $run (result (result)) (canon lift (core func $core "run")))
              (instance $http (export "handle" (func $handle)))
              (instance $cli (export "run" (func $run)))
              (export "wasi:cli/run@0.2.0" (instance $cli))
              (export "wasi:http/incoming-handler@0.2.0" (instance $http)))
            """;
        await using var node = await WebNode.StartAsync(_ => { });
        await node.DeployGuestAsync("app", $"retry: {{attempts: 1}}, {Manifest}", TwoExports);

        await node.Client.AskAsync("POST /app/web", null, ("Prefer", "respond-async"));

        var letter = await node.FindEntryAsync("dead-letters", "app/web");
        Assert.Matches("unreachable", await node.Client.AskAsync($"GET {letter}"));
        Assert.Empty(await node.RunAsync("app/web"));
    }

    [Fact]
    public async Task A_component_echoes_each_part_before_the_next_one_is_sent()
    {
        await using var node = await WebGuest.StartAsync(Manifest, "component");

        await GuestStreamTests.ConverseAsync(node.Address, "/app/web/echo");
    }
}
