using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Waverless.Hosting.Support;
using Waverless.Runtime;
using Xunit.Sdk;

namespace Waverless.Hosting.Logs;

/// <summary>The check that fails a test if a node logs an undeclared warning or error.</summary>
public sealed class NodeLogCheckTests
{
    [Fact]
    public async Task An_undeclared_warning_is_reported_also_if_the_host_has_no_log_providers()
    {
        await using var node = await StartAsync();
        await node.CallAsync("shop/order");

        var failure = Assert.Throws<FailException>(NodeLog.Current.Verify);

        Assert.Contains("LogId.FunctionOutput", failure.Message, StringComparison.Ordinal);
        Assert.Contains("no tea left", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    [ExpectsLog(LogId.FunctionOutput)]
    public async Task A_declaration_allows_only_its_own_ids()
    {
        await using var node = await StartAsync();
        var loggers = node.Services.GetRequiredService<ILoggerFactory>();
        await node.CallAsync("shop/order");
        Write(loggers.CreateLogger("Waverless.Storage"), LogLevel.Warning, "own warning");
        Write(loggers.CreateLogger("Other"), LogLevel.Warning, "other warning");
        Write(loggers.CreateLogger("Other"), LogLevel.Error, "other error");

        var failure = Assert.Throws<FailException>(NodeLog.Current.Verify);

        Assert.Equal(
            ["own warning", "other error"],
            failure.Message.Split('\n')[1..].Select(line => line.Split(": ")[1])
        );

        static void Write(ILogger logger, LogLevel level, string text) =>
            logger.Log(level, text.Length + (int)level * 100, text, null, (state, _) => state);
    }

    [FullRunTheory]
    [InlineData(nameof(Failing.InTest))]
    [InlineData(nameof(Failing.InDispose))]
    [InlineData(nameof(Failing.InClassFixture))]
    [InlineData(nameof(Failing.InAssemblyFixture))]
    public async Task An_undeclared_warning_fails_the_test_run(string method)
    {
        using var failures = new TempFolder();

        Assert.Contains(
            "no tea left",
            await FailAsync(method, failures.Path),
            StringComparison.Ordinal
        );
    }

    [FullRunFact]
    public async Task A_failed_test_keeps_its_seed_its_log_and_its_responses()
    {
        using var failures = new TempFolder();

        await FailAsync(nameof(Failing.AfterResponse), failures.Path);

        var report = await File.ReadAllTextAsync(Assert.Single(Directory.GetFiles(failures.Path)));
        Assert.All(
            [$"{TestSeed.Variable}={TestSeed.Value}", "no tea left", "/menu: 503", "closed today"],
            part => Assert.Contains(part, report, StringComparison.Ordinal)
        );
    }

    private static async Task<string> FailAsync(string method, string failures)
    {
        var start = new ProcessStartInfo(
            Environment.ProcessPath!,
            ["-explicit", "only", "-method", $"{typeof(Failing).FullName}.{method}"]
        )
        {
            RedirectStandardOutput = true,
            Environment = { [LogOfFailures.Variable] = failures },
        };
        using var run = Process.Start(start)!;
        var output = await run.StandardOutput.ReadToEndAsync(TestContext.Current.CancellationToken);
        await run.WaitForExitAsync(TestContext.Current.CancellationToken);
        Assert.NotEqual(0, run.ExitCode);
        return output;
    }

    private static Task<TestNode> StartAsync() =>
        TestNode.StartAsync(w =>
            w.UseMemory()
                .AddFunction(
                    "shop/order",
                    (FunctionContext context) => context.Log(LogLevel.Warning, "no tea left")
                )
                .Services.AddLogging(logging => logging.ClearProviders())
        );

    /// <summary>Tests that must fail. Only the tests above run them.</summary>
    public sealed class Failing(Shop shared) : IClassFixture<Shop>, IAsyncDisposable
    {
        private TestNode? _disposedLater;

        [FullRunFact(Explicit = true)]
        public async Task InTest()
        {
            await using var node = await StartAsync();
            await node.CallAsync("shop/order");
        }

        [FullRunFact(Explicit = true)]
        [ExpectsLog(LogId.FunctionOutput)]
        public async Task AfterResponse()
        {
            await shared.Node.CallAsync("shop/order");
            using var server = new TcpListener(IPAddress.Loopback, 0);
            server.Start();
            using var client = new HttpClient(new SocketsHttpHandler { UseProxy = false });
            var response = client.GetAsync(new Uri($"http://{server.LocalEndpoint}/menu"));
            using var socket = await server.AcceptSocketAsync();
            await socket.ReceiveAsync(new byte[1024]);
            socket.Send("HTTP/1.1 503 No\r\nContent-Length: 12\r\n\r\nclosed today"u8);

            Assert.True((await response).IsSuccessStatusCode);
        }

        [FullRunFact(Explicit = true)]
        public async Task InDispose() => _disposedLater = await StartAsync();

        [FullRunFact(Explicit = true)]
        public async Task InClassFixture() => await shared.Node.CallAsync("shop/order");

        [FullRunFact(Explicit = true)]
        public void InAssemblyFixture() =>
            NodeLog.OfAssembly.Add("Waverless", (int)LogLevel.Warning, 1, "no tea left", null);

        public async ValueTask DisposeAsync()
        {
            if (_disposedLater is { } node)
            {
                await node.CallAsync("shop/order");
                await node.DisposeAsync();
            }
        }
    }

    public sealed class Shop : IAsyncLifetime
    {
        internal TestNode Node { get; private set; } = null!;

        public async ValueTask InitializeAsync() => Node = await StartAsync();

        public async ValueTask DisposeAsync() => await Node.DisposeAsync();
    }
}
