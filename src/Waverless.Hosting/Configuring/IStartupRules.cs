using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Waverless.Hosting.Cluster;

namespace Waverless.Hosting;

/// <summary>Decides what a starting host does about doubtful settings and unreadable apps.</summary>
internal interface IStartupRules
{
    /// <summary>Handles invalid settings, which the caller logs if this method returns.</summary>
    void RejectSettings(List<string> problems);

    /// <summary>Handles a setting for a store that the host does not use.</summary>
    void RejectStore(string problem, string advice);

    /// <summary>Handles a declaration that would be ignored.</summary>
    void RejectDeclaration(Exception failure);

    /// <summary>Returns the level at which a section without an effect is logged.</summary>
    LogLevel LevelOfUnused(string section);

    /// <summary>Returns the handler for unreadable files. Null lets their exceptions stop the host.</summary>
    Action<string, string>? OnUnreadable(Action<string, string> skip);
}

/// <summary>Every doubt stops the host.</summary>
internal sealed class StrictStart : IStartupRules
{
    public void RejectSettings(List<string> problems) =>
        throw new OptionsValidationException(
            Options.DefaultName,
            typeof(WaverlessOptions),
            problems
        );

    public void RejectStore(string problem, string advice) =>
        throw new ClusterSetupException($"{problem} {advice}.");

    public void RejectDeclaration(Exception failure) => throw failure;

    public LogLevel LevelOfUnused(string section) => LogLevel.Warning;

    public Action<string, string>? OnUnreadable(Action<string, string> skip) => null;
}
