using Microsoft.Extensions.Logging;
using Waverless.Compatibility;

namespace Waverless.Hosting;

/// <summary>Before 1.2, the host warns and starts without the doubtful part.</summary>
internal sealed class LenientStart(TrapWarnings traps) : IStartupRules
{
    public void RejectSettings(List<string> problems) { }

    public void RejectStore(string problem, string advice) =>
        traps.Report(nameof(Behaviors.StrictStartup), problem, advice);

    public void RejectDeclaration(Exception failure) =>
        traps.Report(nameof(Behaviors.StrictStartup), failure.Message);

    public LogLevel LevelOfUnused(string section) =>
        section == "Http" ? LogLevel.Information : LogLevel.Warning;

    public Action<string, string>? OnUnreadable(Action<string, string> skip) => skip;
}
