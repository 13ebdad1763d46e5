using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Invocations;
using Waverless.Scripts.Grants;
using Waverless.Scripts.JavaScript.Engine;
using Waverless.Wasm;

namespace Waverless.Scripts.Operations;

/// <summary>A node with the sample grants and a mock of the network. Each test deploys its own app.</summary>
public sealed class OperationsHost : IAsyncLifetime
{
    private int _apps;

    private ScriptTestHost? _node;

    internal ScriptTestHost Node
    {
        get
        {
            JavaScriptEngine.Require();
            return _node!;
        }
    }

    internal SampleGrants Grants { get; } = new();

    public async ValueTask InitializeAsync()
    {
        if (!EmbeddedFiles.HasEngine)
        {
            return;
        }

        _node = await ScriptTestHost.StartAsync(
            scripts =>
            {
                Grants
                    .AddTo(scripts.AddJavaScript())
                    .AllowCalls((app, target) => app == "friend" && target.App == "shared")
                    .AllowLoops(app => app == "looping")
                    .AllowHeaders("X-Signature");
                scripts
                    .Services.AddHttpClient(OutboundHttp.ClientName)
                    .ConfigurePrimaryHttpMessageHandler(() => new MockServer());
            },
            settings: new()
            {
                ["Waverless:Outbound:CheckAddresses"] = "false",
                ["Waverless:Secrets:facts:token"] = "open-sesame",
            }
        );
    }

    /// <summary>Deploys the body of the function <c>run</c>, and returns the name of the app.</summary>
    internal async Task<string> DeployAsync(string body, string settings = "", string? app = null)
    {
        app ??= $"app{Interlocked.Increment(ref _apps)}";
        await Node.DeployAsync(
            app,
            $$"""fns: {run: {rpc: , commit: atomic, kvs: {"{*}": [get, set, delete]}, {{settings}} } }""",
            (
                "app.js",
                $$"""
                const code = (work) => work.then(() => "ok", (error) => error.code);
                const times = (length, make) => Promise.all(Array.from({ length }, (_, i) => make(i)));
                export async function run(input, c) { const { store } = c; {{body}} }
                """
            )
        );
        return app;
    }

    internal async Task<InvocationResult> InvokeAsync(
        string body,
        string settings = "",
        string? app = null
    ) => await Node.InvokeAsync($"{await DeployAsync(body, settings, app)}/run");

    internal async Task<string> CallAsync(string body, string settings = "", string? app = null) =>
        await Node.CallAsync($"{await DeployAsync(body, settings, app)}/run");

    public ValueTask DisposeAsync() => _node?.DisposeAsync() ?? default;

    private sealed class MockServer : HttpMessageHandler
    {
        private readonly TaskCompletionSource _full = new(
            TaskCreationOptions.RunContinuationsAsynchronously
        );
        private int _arrived;

        protected override async Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request,
            CancellationToken cancellationToken
        )
        {
            switch (request.RequestUri!.AbsolutePath)
            {
                case "/together":
                    if (Interlocked.Increment(ref _arrived) == OperationLimits.OverlappingMax)
                    {
                        _full.SetResult();
                    }

                    await _full.Task.WaitAsync(cancellationToken);
                    break;
                case "/never":
                    await Task.Delay(Timeout.Infinite, cancellationToken);
                    break;
                case "/moved":
                    return new(HttpStatusCode.Found)
                    {
                        Headers = { Location = new("/", UriKind.Relative) },
                    };
                case "/huge":
                    return new()
                    {
                        Content = new ByteArrayContent(new byte[OperationLimits.BufferedBytesMax]),
                    };
            }

            return new()
            {
                Content = new StringContent(
                    request.Content is { } sent
                        ? await sent.ReadAsStringAsync(cancellationToken)
                        : ""
                ),
            };
        }
    }
}
