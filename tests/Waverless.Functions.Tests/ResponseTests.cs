using System.Text.Json.Serialization;
using Waverless.Processes.Wire;

namespace Waverless.Functions;

/// <summary>Results and exceptions of functions, as sent to the node.</summary>
public sealed partial class ResponseTests
{
    [Fact]
    public async Task Functions_return_text_bytes_JSON_or_nothing()
    {
        await using var host = await FunctionHost.StartAsync(functions =>
            functions
                .Add("hello", call => $"hello {call.Text}")
                .Add("bytes", _ => new byte[] { 0, 255 })
                .Add("later_bytes", (_, _) => Task.FromResult(new byte[] { 1 }))
                .Add("later", async (call, ct) => await Task.FromResult(call.Text + "!"))
                .Add("nothing", async (_, ct) => await Task.Delay(0, ct))
                .Add("add", Add)
        );

        Assert.Equal(("hello ann", "text/plain; charset=utf-8"), await AskAsync("hello", "ann"));
        Assert.Equal(("ann!", "text/plain; charset=utf-8"), await AskAsync("later", "ann"));
        Assert.Equal(("", ""), await AskAsync("nothing", "ann"));
        Assert.Equal(
            ("{\"sum\":5}", "application/json"),
            await AskAsync("add", "{\"a\":2,\"b\":3}")
        );
        Assert.Equal([0, 255], (await host.Node.CallAsync("bytes")).Result.Body.ToByteArray());

        Assert.Equal([1], (await host.Node.CallAsync("later_bytes")).Result.Body.ToByteArray());

        async Task<(string, string)> AskAsync(string function, string payload)
        {
            var result = (await host.Node.CallAsync(function, payload)).Result;
            Assert.Equal(Status.Completed, result.Status);
            return (result.Body.ToStringUtf8(), result.ContentType);
        }
    }

    [Fact]
    public async Task A_call_exposes_its_trigger_event_and_configuration()
    {
        string? seen = null;
        await using var host = await FunctionHost.StartAsync(functions =>
            functions.Add("on_set", call => seen = Describe(call))
        );
        var call = FakeNode.CallOf("on_set");
        call.Call.Trigger = Trigger.KeySet;
        call.Call.Key = Google.Protobuf.ByteString.CopyFromUtf8("price_1");
        call.Call.Value = Google.Protobuf.ByteString.CopyFromUtf8("10");
        (call.Call.Revision, call.Call.EventId, call.Call.Attempt) = (42, "e1", 2);
        await host.Node.SendAsync(call);
        await host.Node.ReadAsync();

        Assert.Equal("KeySet price_1 2 42 e1 2 payload:False 00:01:00 blue", seen);

        static string Describe(FunctionCall call) =>
            $"{call.Trigger} {call.Key} {call.Value?.Length} {call.Revision} {call.EventId} "
            + $"{call.Attempt} payload:{call.Payload.IsPresent} {call.TimeLimit} "
            + call.Config["colour"];
    }

    [Fact]
    public async Task The_exception_of_a_function_determines_the_result_status()
    {
        await using var host = await FunctionHost.StartAsync(functions =>
            functions
                .Add("add", Add)
                .Add("refused", async (call, ct) => await call.GetAsync("secret", ct))
                .Add("caller", async (call, ct) => await call.InvokeAsync("other/one", ct: ct))
        );
        var node = host.Node;

        var unreadable = (await node.CallAsync("add", "two")).Result;
        Assert.Equal(Status.BadPayload, unreadable.Status);
        Assert.Contains("Terms", unreadable.Error);

        var get = await node.CallAsync("refused");
        var refusal = new Refusal { Status = Status.PermissionDenied, Error = "No 'secret'." };
        await node.SendAsync(new Frame { Id = get.Id, Refusal = refusal });
        var refused = (await node.ReadAsync()).Result;
        Assert.Equal((Status.PermissionDenied, "No 'secret'."), (refused.Status, refused.Error));

        var invoke = await node.CallAsync("caller");
        var failure = new Result { Status = Status.NotFound, Error = "No 'other/one'." };
        await node.SendAsync(new Frame { Id = invoke.Id, Result = failure });
        Assert.Equal(Severity.Error, (await node.ReadAsync()).Log.Severity);
        var failed = (await node.ReadAsync()).Result;
        Assert.Equal((Status.Failed, "No 'other/one'."), (failed.Status, failed.Error));

        Assert.Equal(Status.NotFound, (await node.CallAsync("unknown")).Result.Status);
    }

    [Fact]
    public async Task An_exception_is_logged_with_its_stack_trace_and_returned_as_one_line()
    {
        await using var host = await FunctionHost.StartAsync(functions =>
            functions.Add("fail", _ => throw new InvalidOperationException("no stock"))
        );

        var log = (await host.Node.CallAsync("fail")).Log;
        var result = (await host.Node.ReadAsync()).Result;

        Assert.Equal((7ul, Severity.Error), (log.Call, log.Severity));
        Assert.Contains(nameof(ResponseTests), log.Message);
        Assert.Equal(Status.Failed, result.Status);
        Assert.Equal("The function threw InvalidOperationException: no stock", result.Error);
    }

    [Fact]
    public async Task An_exception_with_an_unreadable_or_huge_message_still_produces_a_result()
    {
        await using var host = await FunctionHost.StartAsync(
            functions =>
                functions
                    .Add("shy", _ => throw new ShyException())
                    .Add(
                        "long",
                        _ => throw new InvalidOperationException(new string('x', 100_000))
                    ),
            frameBytesMax: 65_536
        );

        Assert.Equal(Severity.Error, (await host.Node.CallAsync("shy")).Log.Severity);
        Assert.Equal(
            "The function threw ShyException.",
            (await host.Node.ReadAsync()).Result.Error
        );
        Assert.Equal(Severity.Error, (await host.Node.CallAsync("long")).Log.Severity);
        Assert.StartsWith(
            "The function threw InvalidOperationException: xxx",
            (await host.Node.ReadAsync()).Result.Error,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_response_longer_than_a_frame_fails_with_TooLarge()
    {
        await using var host = await FunctionHost.StartAsync(
            functions => functions.Add("long", _ => new byte[100_000]),
            frameBytesMax: 65_536
        );

        Assert.Equal(Status.TooLarge, (await host.Node.CallAsync("long")).Result.Status);
    }

    private static Payload Add(FunctionCall call)
    {
        var terms = call.Payload.ReadJson(Json.Default.Terms);
        return Payload.FromJson(new Sum(terms.A + terms.B), Json.Default.Sum);
    }

    private sealed class ShyException : Exception
    {
        public override string Message => throw new InvalidOperationException("Nothing to say.");
    }

    private sealed record Terms(int A, int B);

    private sealed record Sum(int Value)
    {
        [JsonPropertyName("sum")]
        public int Value { get; } = Value;
    }

    [JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
    [JsonSerializable(typeof(Terms))]
    [JsonSerializable(typeof(Sum))]
    private sealed partial class Json : JsonSerializerContext;
}
