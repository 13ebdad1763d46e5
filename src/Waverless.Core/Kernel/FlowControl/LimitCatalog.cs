using System.Collections.Immutable;
using Waverless.Apps;
using Waverless.Apps.Reading;

namespace Waverless.Flow;

/// <summary>The named limits that the host and the deployed apps declare. Thread-safe.</summary>
/// <remarks>Every app can use the host's limits. The limits of an app are private to that app.</remarks>
internal sealed class LimitCatalog(ImmutableDictionary<string, LimitSettings> ofHost)
{
    private volatile ImmutableDictionary<string, LimitSettings>? _withApps;

    /// <summary>Raised outside of locks after <see cref="All"/> has changed.</summary>
    public event Action? Changed;

    public ImmutableDictionary<string, LimitSettings> All => _withApps ?? ofHost;

    public void Refresh() => Changed?.Invoke();

    /// <summary>Replaces limits of an app. Callers must not overlap.</summary>
    public void Replace(AppManifest? before, AppManifest? after)
    {
        if (before is { NamedLimits: not [] } || after is { NamedLimits: not [] })
        {
            _withApps = All.RemoveRange(Of(before).Keys).SetItems(Of(after));
            Refresh();
        }
    }

    /// <exception cref="AppRejectedException">The app declares or uses a limit incorrectly.</exception>
    public void Check(AppManifest app)
    {
        var reasons = new List<string>();
        foreach (var limit in app.NamedLimits)
        {
            if (ofHost.ContainsKey(limit.Name))
            {
                reasons.Add(
                    $"The host already declares the limit '{limit.Name}'. Remove the limit from "
                        + "'named_limits' to use the host's limit, or rename it."
                );
            }
        }

        foreach (var function in app.Functions)
        {
            foreach (var use in function.LimitedBy)
            {
                var error = function.IsWorkflow
                    ? "A workflow cannot have a limit, because only its steps do work. Set "
                        + "StepOptions.Limits, or limit the functions that the workflow calls."
                    : FindError(use, app);
                if (error is not null)
                {
                    reasons.Add(
                        $"The function '{function.Name}' cannot use the limit '{use.Name}'. {error}"
                    );
                }
            }
        }

        if (reasons.Count > 0)
        {
            throw new AppRejectedException(app.Name, AppRejectionCode.ManifestInvalid, reasons);
        }
    }

    /// <summary>Returns why work can never get a limit, and the fix. Null if the use is valid.</summary>
    /// <param name="use">The limit and the cost.</param>
    /// <param name="app">App of the work. Null if only the host's limits are available.</param>
    public string? FindError(LimitUse use, AppManifest? app = null)
    {
        var own = app?.NamedLimits ?? [];
        var settings =
            ofHost.GetValueOrDefault(use.Name)
            ?? own.FirstOrDefault(limit => limit.FullName == use.Name)?.Settings;
        if (settings is not null)
        {
            return use.Cost > settings.CostMax
                ? $"The cost {use.Cost} exceeds the limit, so no run could start. Lower the cost to "
                    + $"{settings.CostMax}, or raise the limit."
                : null;
        }

        var names = ofHost
            .Keys.Concat(own.Select(limit => limit.Name))
            .Order(StringComparer.Ordinal);
        var fix =
            Suggestion.For(use.Name, names) is { } meant ? $"Did you mean '{meant}'?"
            : app is { IsManaged: false }
                ? "Add it to 'named_limits', or to the host's Waverless:Limits."
            : "Call AddLimit, or add it to Waverless:Limits in the configuration.";
        return $"The limit is not declared. {fix}";
    }

    private static Dictionary<string, LimitSettings> Of(AppManifest? app) =>
        (app?.NamedLimits ?? []).ToDictionary(limit => limit.FullName, limit => limit.Settings);
}
