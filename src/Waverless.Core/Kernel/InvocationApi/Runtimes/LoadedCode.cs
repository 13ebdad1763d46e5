using Waverless.Apps;
using Waverless.Runtime;

namespace Waverless;

/// <summary>Keeps an app of a runtime in the catalog, which cannot run it.</summary>
internal sealed class LoadedCode(ILoadedApp app) : IAppCode
{
    public ILoadedApp App => app;

    public AppTraits Traits => app.Traits;
}

internal static class LoadedCodeExtensions
{
    extension(DeployedApp app)
    {
        public ILoadedApp Loaded => ((LoadedCode)app.Code).App;
    }
}
