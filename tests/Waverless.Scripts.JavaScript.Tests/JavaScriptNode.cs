using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Functions;
using Waverless.Invocations;
using Waverless.Scripts.JavaScript.Engine;

namespace Waverless.Scripts.JavaScript;

[CollectionDefinition(nameof(JavaScriptNode))]
public sealed class JavaScriptNodeDefinition : ICollectionFixture<JavaScriptNode>;

/// <summary>A node that the tests share. Each script becomes an app of its own.</summary>
public sealed class JavaScriptNode : IAsyncLifetime
{
    public const int ResultBytesMax = 1 << 20;

    private ScriptTestHost? _host;
    private int _apps;

    internal ScriptTestHost Host
    {
        get
        {
            JavaScriptEngine.Require();
            return _host!;
        }
    }

    public async ValueTask InitializeAsync()
    {
        if (EmbeddedFiles.HasEngine)
        {
            _host = await ScriptTestHost.StartAsync(scripts =>
                scripts
                    .AddJavaScript()
                    .Configure(options => options.ResultBytesMax = ResultBytesMax)
                    .Configure(options => options.BacklogBytesMax = 1 << 20)
                    .Grant("sum", (long a, long b = 10, long c = 100) => a + b + c)
                    .Grant("card", () => new GrantValueTests.Card("Anna", "41\"11\\22"))
                    .Grant("pay", (GrantValueTests.Card? card, [Sensitive] string? pin) => true)
                    .Grant("book", (GrantValueTests.Booking booking) => booking)
            );
        }
    }

    public ValueTask DisposeAsync() => _host?.DisposeAsync() ?? default;

    internal Task<DeployedScript> DeployAsync(string source) =>
        DeployAsync(Script.JavaScript(source));

    internal async Task<DeployedScript> DeployAsync(Script script)
    {
        var app = $"app{Interlocked.Increment(ref _apps)}";
        await Host.DeployAsync(app, script);
        return new(Host, app);
    }

    /// <summary>Deploys and calls an async function with the body, which starts in line 2.</summary>
    internal async Task<InvocationResult> InvokeAsync(string body, string? json = null) =>
        await (await DeployAsync(Wrap(body))).InvokeAsync("run", json);

    /// <inheritdoc cref="InvokeAsync"/>
    internal async Task<string> CallAsync(string body, string? json = null) =>
        await (await DeployAsync(Wrap(body))).CallAsync("run", json);

    /// <summary>Like <see cref="CallAsync"/>, with the rules of a script that 1.1.0 has stored.</summary>
    internal async Task<string> CallUntypedAsync(string body, string? json = null)
    {
        var script = Script.JavaScript(Wrap(body)).WithFile("waverless.defaults", "1.1");
        return await (await DeployAsync(script)).CallAsync("run", json);
    }

    /// <summary>Returns the reason why the script is not deployed.</summary>
    internal async Task<string> RefuseAsync(Script script)
    {
        JavaScriptEngine.Require();
        return (
            await Assert.ThrowsAnyAsync<AppRejectedException>(() => DeployAsync(script))
        ).Message;
    }

    private static string Wrap(string body) =>
        $"export async function run(input, context) {{\n{body}\n}}";
}

internal sealed record DeployedScript(ScriptTestHost Host, string App)
{
    public Task<string> CallAsync(string function, string? json = null) =>
        Host.CallAsync($"{App}/{function}", json);

    public Task<InvocationResult> InvokeAsync(string function, string? json = null) =>
        Host.InvokeAsync($"{App}/{function}", json);
}
