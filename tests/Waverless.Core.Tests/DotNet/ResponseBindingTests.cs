using System.Text;
using Waverless.Invocations;

namespace Waverless.Runtime.Managed;

public sealed class ResponseBindingTests
{
    public static TheoryData<string, string, string?> Answers =>
        new()
        {
            { "void", "", null },
            { "task", "", null },
            { "value task", "", null },
            { "late task", "", null },
            { "string", "x", "text/plain; charset=utf-8" },
            { "null string", "", null },
            { "task of string", "x", "text/plain; charset=utf-8" },
            { "late task of string", "x", "text/plain; charset=utf-8" },
            { "bytes", "x", "application/octet-stream" },
            { "null bytes", "", null },
            { "memory", "x", "application/octet-stream" },
            { "value task of memory", "x", "application/octet-stream" },
            { "number", "5", "application/json" },
            { "object", """{"id":"a","count":1}""", "application/json" },
            { "null object", "null", "application/json" },
            { "anonymous", """{"a":1}""", "application/json" },
            { "late value task of object", """{"id":"a","count":1}""", "application/json" },
            { "result", "raw", "image/png" },
            { "task of result", "raw", "image/png" },
        };

    [Theory]
    [MemberData(nameof(Answers))]
    public async Task The_return_type_determines_the_response_body_and_content_type(
        string kind,
        string body,
        string? contentType
    )
    {
        var result = await ManagedBench.RunAsync(Function(kind));

        Assert.Equal(InvocationStatus.Completed, result.Status);
        Assert.Equal(body, result.Text);
        Assert.Equal(contentType, result.ContentType);
    }

    [Theory]
    [InlineData("string", TriggerKind.Rpc, "text/csv")]
    [InlineData("bytes", TriggerKind.Rpc, "text/csv")]
    [InlineData("object", TriggerKind.Rpc, "text/csv")]
    [InlineData("null string", TriggerKind.Http, "text/csv")]
    [InlineData("null string", TriggerKind.Rpc, null)]
    public async Task The_context_overrides_the_content_type_unless_code_receives_null(
        string kind,
        TriggerKind trigger,
        string? expected
    )
    {
        var inner = Function(kind);
        Delegate function = inner switch
        {
            Func<string?> text => (FunctionContext c) => (Named(c), text()).Item2,
            Func<byte[]?> bytes => (FunctionContext c) => (Named(c), bytes()).Item2,
            Func<Order?> order => (FunctionContext c) => (Named(c), order()).Item2,
            _ => throw new ArgumentException(kind),
        };

        Assert.Equal(
            expected,
            (await ManagedBench.RunAsync(function, default, trigger)).ContentType
        );
    }

    [Fact]
    public async Task A_returned_failure_result_is_passed_through_unchanged()
    {
        var result = await ManagedBench.RunAsync(() =>
            InvocationResult.Fail(InvocationStatus.Conflict, "not now")
        );

        Assert.Equal(InvocationStatus.Conflict, result.Status);
        Assert.Equal("not now", result.Error);
    }

    [Fact]
    public async Task A_null_task_fails_the_invocation()
    {
        var result = await ManagedBench.RunAsync(Task<string> () => null!);

        Assert.Equal(InvocationStatus.Failed, result.Status);
        Assert.Contains("null", result.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_return_value_that_cannot_be_serialized_to_json_fails_the_invocation()
    {
        var result = await ManagedBench.RunAsync(() =>
        {
            var node = new Node();
            node.Next = node;
            return node;
        });

        Assert.Equal(InvocationStatus.Failed, result.Status);
        Assert.Contains("cycle", result.Error, StringComparison.Ordinal);
    }

    public static TheoryData<string> Unsupported => ["pipe", "task of task", "delegate", "payload"];

    [Theory]
    [MemberData(nameof(Unsupported))]
    public void An_unsupported_return_type_is_rejected_when_the_function_is_added(string kind)
    {
        Delegate function = kind switch
        {
            "pipe" => () => new System.IO.Pipelines.Pipe().Reader,
            "task of task" => () => Task.FromResult(Task.CompletedTask),
            "delegate" => () => (Func<int>)(() => 1),
            _ => () => Payload.None,
        };

        var refused = Assert.Throws<ArgumentException>(() =>
            FunctionRegistration.ForDelegate("t/f", function)
        );
        Assert.Contains("'t/f'", refused.Message, StringComparison.Ordinal);
        Assert.Contains("expected nothing, string", refused.Message, StringComparison.Ordinal);
    }

    private static string Named(FunctionContext context) => context.ContentType = "text/csv";

    private static Delegate Function(string kind) =>
        kind switch
        {
            "void" => () => { },
            "task" => () => Task.CompletedTask,
            "value task" => () => ValueTask.CompletedTask,
            "late task" => async Task () => await Task.Yield(),
            "string" => string? () => "x",
            "null string" => string? () => null,
            "task of string" => () => Task.FromResult("x"),
            "late task of string" => async Task<string> () =>
            {
                await Task.Yield();
                return "x";
            },
            "bytes" => byte[]? () => [(byte)'x'],
            "null bytes" => byte[]? () => null,
            "memory" => ReadOnlyMemory<byte> () => "x"u8.ToArray(),
            "value task of memory" => () => new ValueTask<ReadOnlyMemory<byte>>("x"u8.ToArray()),
            "number" => () => 5,
            "object" => Order? () => new Order("a", 1),
            "null object" => Order? () => null,
            "anonymous" => () => new { A = 1 },
            "late value task of object" => async ValueTask<Order> () =>
            {
                await Task.Yield();
                return new Order("a", 1);
            },
            "result" => () => Raw(),
            "task of result" => () => Task.FromResult(Raw()),
            _ => throw new ArgumentException(kind),
        };

    private static InvocationResult Raw() =>
        InvocationResult.Completed(Encoding.UTF8.GetBytes("raw"), "image/png");

    private sealed class Node
    {
        public Node? Next { get; set; }
    }
}
