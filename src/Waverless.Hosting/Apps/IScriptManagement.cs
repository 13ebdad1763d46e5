using Waverless.Apps;
using Waverless.Hosting.Api;

namespace Waverless.Hosting;

/// <summary>Serves the management API's script routes. Registered only by <c>AddScripts</c>.</summary>
/// <remarks>An invalid script causes an <see cref="AppRejectedException"/>.</remarks>
internal interface IScriptManagement
{
    string[] Languages { get; }

    /// <summary>Returns null if the version is not stored or is not a script.</summary>
    Task<ScriptSourceInfo?> FindAsync(string app, string? version, CancellationToken ct);

    Task<DeploymentInfo> DeployAsync(string app, ScriptDraft draft);

    Task<ScriptCheckInfo> CheckAsync(string app, ScriptDraft draft, CancellationToken ct);

    Task<ScriptTrialInfo> TryAsync(string app, ScriptTrialRequest request, CancellationToken ct);

    ScriptFileInfo GetDeclarations(string app, string language);

    Task<ScriptUsageInfo> GetUsageAsync(string app, CancellationToken ct);

    /// <summary>Returns the reasons for a rejection with their positions.</summary>
    ScriptProblemInfo[] ProblemsOf(AppRejectedException rejection);
}
