using System.Collections.Concurrent;
using System.Security.Claims;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Waverless.Apps;
using Waverless.Hosting;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Workflows;

namespace Waverless.Testing.Guests;

/// <summary>A host with a conformance guest as the app "guest", and the functions that it uses.</summary>
public sealed class GuestNode : IAsyncDisposable
{
    private readonly LineLog _log = new();
    private readonly WebApplication _web;

    private GuestNode(Action<IWaverlessBuilder>? configure = null)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Logging.ClearProviders().AddProvider(_log);
        builder.Configuration["Waverless:Secrets:guest:token"] = "test-token";
        builder.Services.AddWaverless(AddFunctions + configure);
        builder.Services.AddWaverlessTesting();
        _web = builder.Build();
        _web.Use(
            (http, next) =>
            {
                http.User = new(new ClaimsIdentity([new("name", "ann")], "test", "name", "role"));
                return next(http);
            }
        );
        _web.MapWaverless();
    }

    internal static string Folder { get; } = Path.Combine(AppContext.BaseDirectory, "guests");

    internal WaverlessTestHost Host => _web.Services.GetWaverlessTestHost();

    internal IKvStore Store => Host.Store("guest");

    internal Uri Url => new(_web.Urls.Single());

    internal string Logged => string.Join('\n', _log.Lines);

    /// <summary>Starts a node. The settings are added to the app's manifest.</summary>
    internal static async Task<GuestNode> StartAsync(
        byte[] wasm,
        Func<GuestNode, string> settings,
        Action<WebApplication>? map = null
    )
    {
        // The manifest lists a secret that has no value.
        NodeLog.Expect(LogId.HostSettingMissing);
        var node = new GuestNode();
        map?.Invoke(node._web);
        await node._web.StartAsync();
        var manifest =
            settings(node)
            + "\n"
            + await File.ReadAllTextAsync(Path.Combine(Folder, "conformance", "app.yaml"));
        await node.Host.Apps.DeployAsync(
            "guest",
            AppSource.FromFiles([
                new("app.wasm", wasm),
                new("app.yaml", Encoding.UTF8.GetBytes(manifest)),
            ])
        );
        await node.Store.SetTextAsync("k_old", "old");
        return node;
    }

    /// <summary>Starts a node with another guest, which also lists a secret that has no value.</summary>
    internal static async Task<GuestNode> StartAsync(
        AppSource guest,
        Action<IWaverlessBuilder>? configure = null
    )
    {
        NodeLog.Expect(LogId.HostSettingMissing);
        var node = new GuestNode(configure);
        await node._web.StartAsync();
        await node.Host.Apps.DeployAsync("guest", guest);
        return node;
    }

    internal Task<InvocationResult> TryAsync(string function, byte[]? input = null) =>
        Host
            .Services.GetRequiredService<IFunctionInvoker>()
            .InvokeAsync(new($"guest/{function}", Payload.From(input ?? [])))
            .AsTask();

    internal IEnumerable<string> ResponsesOf(string function) =>
        Host.Invocations.Of(function).Select(run => run.Result.Text);

    public async ValueTask DisposeAsync()
    {
        await _web.StopAsync();
        await _web.DisposeAsync();
        _log.Dispose();
    }

    private void AddFunctions(IWaverlessBuilder waverless)
    {
        var count = 0;
        waverless
            .AddFunction(
                "net/sink",
                async (FunctionContext context) =>
                    $"{await context.ReadTextAsync()} {context.Priority} {context.FairnessKey}".Trim(),
                f => f.OnMessage().Body(MessageLimits.PayloadBytesMax)
            )
            .AddFunction("net/closed", () => "", f => f.OnMessage())
            .AddFunction("net/count", () => $"{++count}", f => f.Rpc())
            .AddFunction(
                "net/disturb",
                async () =>
                {
                    await Store.SetTextAsync("k_old", "new");
                },
                f => f.Rpc()
            )
            .AddFunction(
                "net/fail",
                (byte[] status) => InvocationResult.Fail((InvocationStatus)status[0], "no"),
                f => f.Rpc()
            )
            .AddFunction(
                "keyed/key",
                (FunctionContext context) => context.PartitionKey,
                f => f.Rpc().OnMessage().PartitionBy("tenant", header: "X-Tenant")
            )
            .AddWorkflow("net/private", (WorkflowContext _, int start) => Task.FromResult(start))
            .AddWorkflow(
                "net/flow",
                async (WorkflowContext flow, int start) =>
                    start + await flow.WaitForEvent<int>("add")
            );
    }

    private sealed class LineLog : TextLog
    {
        internal ConcurrentQueue<string> Lines { get; } = [];

        public override bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Information;

        protected override void Hear(LogLevel level, int id, string text, Exception? exception) =>
            Lines.Enqueue($"{level}: {text}");
    }
}
