using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Waverless.Hosting.Support;
using Waverless.Runtime;

namespace Waverless.Hosting.Logs;

/// <summary>The node's own log in hosts that have replaced the logger factory.</summary>
public sealed class ReplacedLoggingTests
{
    [Fact]
    [ExpectsLog(LogId.FunctionOutput)]
    public async Task The_node_log_works_after_the_log_providers_are_cleared()
    {
        await using var node = await StartAsync(services =>
            services.AddLogging(logging => logging.ClearProviders())
        );

        Assert.Equal("no tea left", await LoggedAsync(node));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [ExpectsLog(LogId.FunctionOutput)]
    public async Task The_node_log_records_each_line_once_with_a_replaced_logger_factory(
        bool passesOn
    )
    {
        await using var node = await StartAsync(services =>
            services.AddSingleton<ILoggerFactory>(provider => new OtherLogging(
                passesOn ? () => provider.GetServices<ILoggerProvider>() : () => []
            ))
        );

        Assert.Equal("no tea left", await LoggedAsync(node));
    }

    [Fact]
    public async Task The_minimum_level_of_the_host_applies_to_the_node_log()
    {
        await using var node = await StartAsync(services =>
        {
            services.AddSingleton<ILoggerFactory>(new OtherLogging(() => []));
            services.AddLogging(logging => logging.SetMinimumLevel(LogLevel.Error));
        });

        Assert.Equal("", await LoggedAsync(node));
    }

    private static async Task<string> LoggedAsync(TestNode node)
    {
        await node.CallAsync("shop/order");
        var lines = node.Services.GetRequiredService<LogRing>().After(0);
        return string.Join(
            '\n',
            lines.Where(line => LogFilter.WriterOf(line) is not null).Select(line => line.Text)
        );
    }

    private static Task<TestNode> StartAsync(Action<IServiceCollection> changeLogging) =>
        TestNode.StartAsync(w =>
        {
            w.UseMemory()
                .AddFunction(
                    "shop/order",
                    (FunctionContext context) => context.Log(LogLevel.Warning, "no tea left")
                );
            changeLogging(w.Services);
        });

    /// <summary>
    /// A logger factory that ignores added providers, and uses those of the service collection.
    /// </summary>
    private sealed class OtherLogging(Func<IEnumerable<ILoggerProvider>> providers) : ILoggerFactory
    {
        public ILogger CreateLogger(string categoryName) => new Logger(categoryName, providers);

        public void AddProvider(ILoggerProvider provider) { }

        public void Dispose() { }

        private sealed class Logger(string category, Func<IEnumerable<ILoggerProvider>> providers)
            : ILogger
        {
            public IDisposable? BeginScope<TState>(TState state)
                where TState : notnull => NullLogger.Instance.BeginScope(state);

            public bool IsEnabled(LogLevel logLevel) => true;

            public void Log<TState>(
                LogLevel logLevel,
                EventId eventId,
                TState state,
                Exception? exception,
                Func<TState, Exception?, string> formatter
            )
            {
                foreach (var provider in providers())
                {
                    provider
                        .CreateLogger(category)
                        .Log(logLevel, eventId, state, exception, formatter);
                }
            }
        }
    }
}
