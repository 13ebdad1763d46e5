using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;
using Waverless.Apps;

namespace Waverless.Hosting;

/// <summary>Compares the names of limits, apps and secrets in the settings with the deployed apps.</summary>
internal static class ConfiguredNames
{
    /// <summary>Limits the search for similar names, which compares each name with all apps.</summary>
    private const int Hints = 100;

    public static IEnumerable<SettingProblem> FindUnmatched(
        WaverlessOptions options,
        AppCatalog catalog
    )
    {
        var apps = catalog.Current.Apps;
        var problems = new List<SettingProblem>();
        if (options.Limits is { Configured.Count: > 0 } limits)
        {
            var used = apps
                .Values.SelectMany(app => app.Manifest.Functions)
                .SelectMany(function => function.LimitedBy)
                .Select(use => use.Name)
                .Concat(limits.InCode.Select(limit => limit.Name))
                .ToHashSet(StringComparer.OrdinalIgnoreCase);
            problems.AddRange(
                from limit in limits.Configured
                where !used.Contains(limit.Key)
                select new SettingProblem(
                    $"The setting '{limit.Path}' names a limit that no deployed function uses."
                        + (
                            Hint(limit.Key, used)
                            ?? " If only workflow steps or later uploads use it, declare it with AddLimit."
                        )
                )
            );
        }

        foreach (var app in options.Processes.Standby.Where(app => app is { Length: > 0 }))
        {
            if (!apps.ContainsKey(app))
            {
                AddMissing("Waverless:Processes:Standby", app);
            }
        }

        foreach (var section in options.ListSections())
        {
            CheckApps(section.GetSection("Config"), function => function.Config.Keys);
            CheckApps(section.GetSection("Secrets"), function => function.Secrets);
            foreach (var credential in section.GetSection("Outbound:Credentials").GetChildren())
            {
                if (credential["App"] is { Length: > 0 } app && !apps.ContainsKey(app))
                {
                    AddMissing(credential.Path, app);
                }
            }
        }

        return problems.Distinct();

        // A host usually gets the settings of an app before that app is uploaded.
        void AddMissing(string path, string app)
        {
            var hint = problems.Count < Hints ? Hint(app, apps.Keys) : null;
            problems.Add(
                new(
                    $"The setting '{path}' names the app '{app}', which is not deployed.{hint}",
                    hint is null ? LogLevel.Information : LogLevel.Warning
                )
            );
        }

        void CheckApps(
            IConfigurationSection section,
            Func<FunctionManifest, IEnumerable<string>> namesOf
        )
        {
            foreach (var key in section.GetChildren())
            {
                var name = key.Key.ToLowerInvariant();
                if (!apps.TryGetValue(name, out var app))
                {
                    AddMissing(key.Path, name);
                    continue;
                }

                var declared = app
                    .Manifest.Functions.SelectMany(namesOf)
                    .ToHashSet(StringComparer.OrdinalIgnoreCase);
                problems.AddRange(
                    from value in SettingsCheck.ValuesOf(key)
                    let found = value.Key[key.Path.Length..].TrimStart(':')
                    where !declared.Contains(found)
                    select new SettingProblem(
                        $"The setting '{value.Key}' has no effect, because the manifest of '{name}' does "
                            + $"not list that name.{Hint(found, declared)}"
                    )
                );
            }
        }
    }

    private static string? Hint(string name, IEnumerable<string> known) =>
        SettingsCheck.Suggest(name, known) is { } meant ? $" Did you mean '{meant}'?" : null;
}
