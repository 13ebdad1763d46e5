using Microsoft.Extensions.DependencyInjection;
using Waverless.Hosting;

namespace Waverless.Scripts;

/// <summary>Adds JavaScript to the nodes of tests. A build can lack the engine.</summary>
internal static class JavaScriptEngine
{
    private const string Missing =
        "The build has not restored QuickJS. Install npm and build again with a network.";

    /// <summary>Skips the test if the build has no engine. In a full run, the test fails instead.</summary>
    public static void Require()
    {
        var resources = typeof(WaverlessJavaScriptExtensions).Assembly.GetManifestResourceNames();
        if (!resources.Contains("quickjs.wasm"))
        {
            Assert.SkipUnless(FullRun.IsSelected, Missing);
            Assert.Fail(Missing);
        }
    }

    public static Action<IWaverlessBuilder> AddOrSkip()
    {
        Require();
        return node => node.AddScripts(scripts => scripts.AddJavaScript().Configure(Configure));
    }

    private static void Configure(ScriptOptions options)
    {
        options.CacheFolder = Path.GetFullPath("../../../script-cache", AppContext.BaseDirectory);
        options.Timeout = TimeSpan.FromMinutes(1);
        options.PreparationTimeout = TimeSpan.FromMinutes(3);
    }
}
