using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Nodes;
using Waverless.Scripts.JavaScript.Engine;

namespace Waverless.Scripts.JavaScript.Editing;

/// <summary>A node for the tests of one class. Each test uses its own apps.</summary>
public sealed class EditingHost : IAsyncLifetime
{
    private ScriptTestHost? _host;

    internal ScriptTestHost Host
    {
        get
        {
            JavaScriptEngine.Require();
            return _host!;
        }
    }

    internal IScripts Scripts => Host.Services.GetRequiredService<IScripts>();

    public async ValueTask InitializeAsync()
    {
        if (EmbeddedFiles.HasEngine)
        {
            _host = await ScriptTestHost.StartAsync(scripts =>
                scripts.AddJavaScript().Grant("isDry", (ScriptCaller caller) => caller.IsDryRun)
            );
        }
    }

    public ValueTask DisposeAsync() => _host?.DisposeAsync() ?? default;

    internal async Task<AppManifest> DeployAsync(string app, Script script)
    {
        await Host.DeployAsync(app, script);
        return Host.Services.GetRequiredService<Node>().Catalog.Current.Apps[app].Manifest;
    }

    internal async Task<ScriptProblem> RejectedAsync(string app, Script script)
    {
        var host = Host;
        var rejection = await Assert.ThrowsAnyAsync<AppRejectedException>(() =>
            host.DeployAsync(app, script)
        );
        return Assert.Single(ScriptProblem.From(rejection));
    }
}
