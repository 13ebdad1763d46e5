using Waverless.Runtime;

namespace Waverless.Apps;

/// <summary>Adapts and checks each version before it is loaded. The methods run in this order.</summary>
/// <remarks>A method rejects the version with an <see cref="AppRejectedException"/>.</remarks>
internal interface IDeploymentRule : IPlugin
{
    /// <summary>Adds the host's declarations to a version. The hash must stay the same.</summary>
    /// <remarks>Not called for a draft.</remarks>
    AppVersion Adapt(AppVersion version) => version;

    /// <summary>Completes the grants of a confined app.</summary>
    Confinement Grant(string app, Confinement grants) => grants;

    /// <summary>Translates declarations into others, and appends built-in functions.</summary>
    AppManifest Expand(AppManifest app) => app;

    /// <summary>Checks the settings of the functions, also in a draft.</summary>
    void CheckFunctions(AppManifest app) { }

    /// <summary>Checks the key patterns of a manifest that is otherwise valid.</summary>
    void CheckKeys(AppManifest app) { }
}
