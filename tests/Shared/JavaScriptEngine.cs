using Microsoft.Extensions.DependencyInjection;
using Waverless.Hosting;

namespace Waverless.Scripts;

/// <summary>Adds JavaScript to the nodes of tests. A build can lack the engine.</summary>
internal static class JavaScriptEngine
{
    public static Action<IWaverlessBuilder> AddOrSkip()
    {
        var resources = typeof(WaverlessJavaScriptExtensions).Assembly.GetManifestResourceNames();
        Assert.SkipUnless(
            resources.Contains("quickjs.wasm"),
            "The build has not restored QuickJS."
        );
        return node => node.AddScripts(scripts => scripts.AddJavaScript().Configure(Configure));
    }

    private static void Configure(ScriptOptions options)
    {
        options.CacheFolder = Path.GetFullPath("../../../script-cache", AppContext.BaseDirectory);
        options.Timeout = TimeSpan.FromMinutes(1);
    }
}
