using System.Collections.Immutable;
using Waverless.Runtime;

namespace Waverless.Apps;

/// <summary>
/// Checks access to the keys of other apps: whether the keys are shared, and whether the function's
/// commit mode allows writing them.
/// </summary>
internal static class SharingRules
{
    /// <summary>
    /// Returns the keys that the app <paramref name="owner"/> shares with the app
    /// <paramref name="user"/>. Empty if <paramref name="owner"/> is null (not deployed).
    /// </summary>
    public static ImmutableArray<AppShare> Shares(AppManifest? owner, string user) =>
        owner is null ? [] : [.. owner.Shares.Where(share => share.App == user)];

    /// <summary>Rejects an app that requests keys that another deployed app does not share.</summary>
    /// <remarks>
    /// If the other app stops sharing the keys later, this app stays deployed. That is safe, because
    /// access is checked again on each use of a key.
    /// </remarks>
    /// <exception cref="AppRejectedException">
    /// Requested keys are not shared. The exception gives a reason for each pattern.
    /// </exception>
    public static void Check(AppManifest app, Func<string, AppManifest?> find)
    {
        if (!app.Functions.Any(UsesOtherApps))
        {
            return;
        }

        var reasons = app
            .Functions.SelectMany(function => FindUnshared(app, function, find))
            .Distinct()
            .ToList();
        if (reasons.Count > 0)
        {
            throw new AppRejectedException(app.Name, AppRejectionCode.ShareMissing, reasons);
        }
    }

    /// <summary>
    /// Rejects functions with atomic commits that request write access to keys of another app. Such
    /// keys are in another partition, and an atomic commit cannot span partitions.
    /// </summary>
    /// <param name="app">App to check.</param>
    /// <param name="traits">Traits of the runtime, which contain the default commit mode.</param>
    /// <exception cref="AppRejectedException">
    /// At least one function requests such access. The exception gives a reason for each pattern.
    /// </exception>
    public static void CheckCommits(AppManifest app, AppTraits traits)
    {
        if (!app.Functions.Any(UsesOtherApps))
        {
            return;
        }

        var reasons =
            from function in app.Functions
            where DirectRules.CommitOf(function, traits) == CommitMode.Atomic
            from grant in function.Kvs
            where IsForeignWrite(grant)
            select $"{(grant.Line == 0 ? "" : $"Line {grant.Line}: ")}'{grant.Pattern}' requests "
                + $"{grant.Operations & ~KeyOperations.Get}, but "
                + $"'{app.Name}/{function.Name}' has atomic commits, which can write "
                + "only keys of its own app; "
                + ExpectedCommit
                + ".";
        var all = reasons.ToList();
        if (all.Count > 0)
        {
            throw new AppRejectedException(app.Name, AppRejectionCode.ManifestInvalid, all);
        }
    }

    /// <summary>
    /// Suggested fix that is appended to error messages about writes to keys of other apps.
    /// </summary>
    public const string ExpectedCommit =
        "expected 'commit: immediate', or only the operation 'get'";

    /// <summary>Returns whether a grant allows writing or deleting keys of another app.</summary>
    public static bool IsForeignWrite(KeyPatternGrant grant) =>
        grant.Pattern.App is not null && (grant.Operations & ~KeyOperations.Get) != 0;

    private static bool UsesOtherApps(FunctionManifest function) =>
        function.Kvs.Any(grant => grant.Pattern.App is not null)
        || function.Triggers.Any(trigger => trigger.Pattern.App is not null);

    private static IEnumerable<string> FindUnshared(
        AppManifest app,
        FunctionManifest function,
        Func<string, AppManifest?> find
    )
    {
        var patterns = function
            .Kvs.Select(grant => (grant.Pattern, Wants: grant.Operations, grant.Line))
            .Concat(function.Triggers.Select(t => (t.Pattern, Wants: KeyOperations.Get, t.Line)));
        foreach (var (pattern, wants, line) in patterns)
        {
            if (pattern.App is not { } other || find(other) is not { } owner)
            {
                continue;
            }

            var shared = Shares(owner, app.Name)
                .Where(share => share.Pattern.Intersects(pattern))
                .Aggregate(KeyOperations.None, (all, share) => all | share.Operations);
            if ((wants & ~shared) != 0)
            {
                yield return $"Line {line}: '{pattern}' requests {wants}, but '{other}' shares "
                    + $"{shared} with '{app.Name}'. Add the missing operations under its 'shares'.";
            }
        }
    }
}
