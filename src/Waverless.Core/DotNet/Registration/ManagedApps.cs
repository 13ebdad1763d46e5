using System.Collections.Immutable;
using Waverless.Apps;
using Waverless.Tenancy;

namespace Waverless.Runtime.Managed;

/// <summary>Creates the packages of apps whose functions are .NET delegates.</summary>
internal static class ManagedApps
{
    /// <summary>
    /// Creates one package per app, in the order in which the apps first appear.
    /// </summary>
    /// <exception cref="AppRejectedException">
    /// An address was added twice, an app has too many functions, or an app shares keys in an invalid way.
    /// </exception>
    public static IReadOnlyList<AppPackage> ToPackages(
        IEnumerable<FunctionRegistration> registrations,
        IReadOnlyCollection<(string App, AppShare Share)>? shares = null,
        IReadOnlyCollection<AppBuilder>? settings = null,
        IReadOnlyCollection<(string App, PartitionRule Rule)>? rules = null,
        TenantSettings? tenants = null
    )
    {
        var all = registrations.ToList();
        CheckUnique(all);
        CheckFormerNames(all);
        CheckShares(all, shares ?? []);
        if (
            settings?.FirstOrDefault(app => !all.Exists(f => f.Address.App == app.Name)) is
            { } empty
        )
        {
            throw new AppRejectedException(
                empty.Name,
                AppRejectionCode.ManifestInvalid,
                [$"No functions were added to '{empty.Name}'. Correct the name in ConfigureApp."]
            );
        }

        return
        [
            .. all.GroupBy(
                registration => registration.Address.App,
                (app, functions) =>
                    ToPackage(
                        app,
                        [.. functions.Select(f => f.Declaration)],
                        settings?.FirstOrDefault(one => one.Name == app),
                        [.. (shares ?? []).Where(item => item.App == app).Select(i => i.Share)],
                        RulesOf(app, functions, rules ?? []),
                        tenants
                    ),
                StringComparer.Ordinal
            ),
        ];
    }

    /// <summary>Checks that each address was added only once.</summary>
    /// <exception cref="AppRejectedException">An address was added more than once.</exception>
    public static void CheckUnique(IReadOnlyCollection<FunctionRegistration> registrations)
    {
        var twice = registrations
            .GroupBy(registration => registration.Address)
            .Where(group => group.Count() > 1)
            .ToList();
        if (twice.Count > 0)
        {
            throw new AppRejectedException(
                twice[0].Key.App,
                AppRejectionCode.ManifestInvalid,
                twice.Select(group =>
                    $"The function '{group.Key}' was added {group.Count()} times; expected once."
                )
            );
        }
    }

    /// <summary>Checks that no function's name is also a former name of another function.</summary>
    /// <exception cref="AppRejectedException">A former name is still in use.</exception>
    private static void CheckFormerNames(List<FunctionRegistration> functions)
    {
        var used = functions.Select(function => function.Address).ToHashSet();
        foreach (var function in functions)
        {
            var taken = function.Manifest.FormerNames.Where(name =>
                used.Contains(function.Address with { Function = name })
            );
            if (taken.FirstOrDefault() is { } name)
            {
                throw new AppRejectedException(
                    function.Address.App,
                    AppRejectionCode.ManifestInvalid,
                    [
                        $"'{name}' is a former name of '{function.Address}', but there is a function "
                            + "with this name; expected a name that is no longer used.",
                    ]
                );
            }
        }
    }

    /// <summary>Returns the partition rules of an app's entity types.</summary>
    private static ImmutableArray<PartitionRule> RulesOf(
        string app,
        IEnumerable<FunctionRegistration> functions,
        IReadOnlyCollection<(string App, PartitionRule Rule)> registered
    ) =>
        [
            .. functions
                .SelectMany(function => function.Rules)
                .Union(registered.Where(item => item.App == app).Select(item => item.Rule)),
        ];

    private static void CheckShares(
        List<FunctionRegistration> functions,
        IReadOnlyCollection<(string App, AppShare Share)> shares
    )
    {
        foreach (var (app, share) in shares)
        {
            var reason =
                functions.TrueForAll(function => function.Address.App != app)
                    ? $"No functions were added to '{app}'. Add one, or declare 'shares' in its manifest."
                : share.App == app
                    ? $"It shares '{share.Pattern}' with itself; expected another app."
                : null;
            if (reason is not null)
            {
                throw new AppRejectedException(app, AppRejectionCode.ManifestInvalid, [reason]);
            }
        }
    }

    private static AppPackage ToPackage(
        string app,
        List<FunctionDeclaration> declared,
        AppBuilder? settings,
        ImmutableArray<AppShare> shares,
        ImmutableArray<PartitionRule> rules,
        TenantSettings? tenants
    )
    {
        var functions = declared.ConvertAll(one => settings?.WithDefaults(one) ?? one.Manifest);
        if (functions.Count > AppManifest.FunctionsMax)
        {
            throw new AppRejectedException(
                app,
                AppRejectionCode.LimitExceeded,
                [
                    $"It has {functions.Count} functions; expected at most "
                        + $"{AppManifest.FunctionsMax}.",
                ]
            );
        }

        var misfits = declared
            .Select(one => one.Signature?.FindError(one, functions))
            .OfType<string>();
        if (misfits.ToList() is [_, ..] reasons)
        {
            throw new AppRejectedException(app, AppRejectionCode.ManifestInvalid, reasons);
        }

        // The app's limits apply to all its functions together, so they must not be lower than the
        // limit of any function.
        var limits = FunctionLimits.Default with
        {
            Concurrency = Math.Max(
                FunctionLimits.ConcurrencyDefault,
                functions.Max(function => function.Limits.Concurrency)
            ),
            Queue = Math.Max(
                FunctionLimits.QueueDefault,
                functions.Max(function => function.Limits.Queue)
            ),
        };
        var manifest = new AppManifest
        {
            Name = app,
            IsManaged = true,
            Functions = [.. functions],
            Partitions = FunctionSplit.DefaultPartitionsOf([.. functions]),
            Limits = limits,
            Shares = shares,
            Rules = rules,
        };
        manifest = tenants?.Apply(manifest) ?? manifest;
        manifest = KeyedApps.IsKeyed(manifest) ? KeyedApps.Complete(manifest, declared) : manifest;
        return AppPackage.Create(settings?.ApplyTo(manifest) ?? manifest);
    }
}
