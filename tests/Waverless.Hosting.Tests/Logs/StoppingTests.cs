using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Waverless.Hosting.Support;
using Waverless.Invocations;
using Waverless.Nodes;
using Waverless.Runtime;

namespace Waverless.Hosting.Logs;

/// <summary>Work that is interrupted by the end of its host is not logged as a failure.</summary>
public sealed class StoppingTests
{
    [Fact]
    public async Task A_function_is_unavailable_while_the_host_disposes_its_services()
    {
        var node = await TestNode.StartAsync(w =>
            w.UseMemory()
                .AddFunction(
                    "shop/order",
                    (FunctionContext context) => $"{context.Services.GetService<LastCall>()}"
                )
                .Services.AddSingleton<LastCall>()
        );
        var last = node.Services.GetRequiredService<LastCall>();

        await node.DisposeAsync();

        Assert.Equal(InvocationStatus.Unavailable, last.Status);
    }

    [Theory]
    [InlineData("Waverless.Events", LogLevel.Warning, LogLevel.Debug)]
    [InlineData("Waverless.Events", LogLevel.Error, LogLevel.Debug)]
    [InlineData("Waverless.Events", LogLevel.Critical, LogLevel.Critical)]
    [InlineData("Waverless.Functions.shop/order", LogLevel.Error, LogLevel.Error)]
    public void Failures_of_a_closing_node_are_logged_at_debug_level(
        string category,
        LogLevel level,
        LogLevel expected
    )
    {
        var log = new Levels();
        using var inner = new LoggerFactory([log]);
        using var loggers = new ClosingLoggers(inner);
        var logger = loggers.CreateLogger(category);

        logger.Log(level, 1, "before", null, (text, _) => text);
        loggers.BeginClosing();
        logger.Log(level, 1, "after", null, (text, _) => text);

        Assert.Equal([level, expected], log.Written);
    }

    private sealed class Levels : TextLog
    {
        public List<LogLevel> Written { get; } = [];

        protected override void Hear(LogLevel level, int id, string text, Exception? exception) =>
            Written.Add(level);
    }

    /// <summary>Calls a function when it is disposed, which happens before the node is disposed.</summary>
    private sealed class LastCall(IFunctionInvoker invoker) : IAsyncDisposable
    {
        public InvocationStatus? Status { get; private set; }

        public async ValueTask DisposeAsync() =>
            Status = (await invoker.InvokeAsync(new("shop/order", Payload.FromText("")))).Status;
    }
}
