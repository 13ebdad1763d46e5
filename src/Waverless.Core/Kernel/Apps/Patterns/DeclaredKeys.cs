using Waverless.Kv;

namespace Waverless.Apps;

/// <summary>Finds the keys that resemble a pattern of an app, but match none. Immutable.</summary>
/// <remarks>
/// Such a key, like <c>user_a@b</c> for <c>user_{}</c>, would start no trigger and appear in no scan.
/// </remarks>
internal sealed class DeclaredKeys
{
    private const string Advice =
        "'{}' matches only A-Z, a-z, 0-9 and '-'. Use '{*}' in the pattern, or an entity, which escapes "
        + "its key. If the key is unrelated, declare its pattern for a function of the app.";

    private readonly KeyPattern[] _all;
    private readonly KeyPattern[] _triggers;
    private readonly bool _hasTenants;

    /// <param name="owner">App that owns the keys.</param>
    /// <param name="users">The owner, and the apps that name its keys.</param>
    public DeclaredKeys(AppManifest owner, IEnumerable<AppManifest> users)
    {
        _hasTenants = owner.HasTenants;
        var triggers =
            from user in users
            from function in user.Functions
            from trigger in function.Triggers
            where trigger.Pattern.App == (user.Name == owner.Name ? null : owner.Name)
            select trigger.Pattern;
        var granted = owner
            .Functions.Where(function => !function.Traits.IsHostCode)
            .SelectMany(function => function.Kvs)
            .Select(grant => grant.Pattern)
            .Where(pattern => pattern.App is null);
        _triggers = [.. triggers.Where(pattern => !pattern.IsLiteral).Distinct()];
        _all =
        [
            .. triggers
                .Concat(granted)
                .Concat(owner.Shares.Select(share => share.Pattern))
                .Distinct(),
        ];
    }

    public bool HasTriggers => _triggers is not [];

    /// <summary>Returns a stored key without its tenant.</summary>
    public ReadOnlySpan<byte> LocalOf(ReadOnlySpan<byte> stored) =>
        _hasTenants ? TenantKeys.Local(stored) : stored;

    /// <summary>Returns why a stored key must not be written, or null.</summary>
    public string? FindMissedTrigger(ReadOnlySpan<byte> key) =>
        FindMissed(_triggers, key) is { } trigger
            ? $"The key {KeyText.Format(LocalOf(key))} was not written, because it resembles the trigger "
                + $"'{trigger}' and matches no declared pattern. {Advice}"
            : null;

    /// <summary>Returns why a function's scan must not skip a stored key, or null.</summary>
    /// <param name="key">A key that the function may not read.</param>
    /// <param name="function">The function.</param>
    /// <param name="owner">The app of the key. Null for the function's own app.</param>
    public string? FindMissedScan(ReadOnlySpan<byte> key, DeployedFunction function, string? owner)
    {
        // An app hides the keys that it does not share, unless they were meant for a trigger.
        if (IsDeclared(LocalOf(key)) || (owner is not null && FindMissed(_triggers, key) is null))
        {
            return null;
        }

        var readable = function
            .Manifest.Kvs.Where(grant =>
                grant.Operations.HasFlag(KeyOperations.Get) && grant.Pattern.App == owner
            )
            .Select(grant => grant.Pattern);
        if (FindMissed([.. readable], key) is not { } pattern)
        {
            return null;
        }

        // Only trusted code may learn a key that it cannot read.
        var name =
            function.App.Manifest.IsManaged && owner is null
                ? $"the key {KeyText.Format(LocalOf(key))}"
                : "a key";
        return $"The scan of '{function.Address}' would omit {name}, which resembles '{pattern}' and matches "
            + $"no declared pattern. {Advice}";
    }

    /// <summary>Compares the prefix, or for a pattern without one, all of its literals.</summary>
    private static bool Resembles(KeyPattern pattern, ReadOnlySpan<byte> key)
    {
        if (!pattern.LiteralPrefix.IsEmpty)
        {
            return !pattern.IsLiteral && key.StartsWith(pattern.LiteralPrefix);
        }

        var rest = key;
        foreach (var token in pattern.Tokens)
        {
            var at = rest.IndexOf(token.Literal);
            if (at < 0)
            {
                return false;
            }

            rest = rest[(at + token.Literal.Length)..];
        }

        return key.EndsWith(pattern.Tokens[^1].Literal);
    }

    private KeyPattern? FindMissed(KeyPattern[] patterns, ReadOnlySpan<byte> stored)
    {
        var key = LocalOf(stored);
        foreach (var pattern in patterns)
        {
            if (Resembles(pattern, key))
            {
                return pattern.Matches(key) || IsDeclared(key) ? null : pattern;
            }
        }

        return null;
    }

    private bool IsDeclared(ReadOnlySpan<byte> key)
    {
        foreach (var pattern in _all)
        {
            if (pattern.Matches(key))
            {
                return true;
            }
        }

        return DerivedKeys.Contains(key);
    }
}

/// <summary>Knows the patterns of the entity types that an app has used, which need no declaration.</summary>
internal interface IEntityPatterns : IPlugin
{
    /// <summary>Returns whether a key without its tenant matches the pattern of an entity type.</summary>
    /// <exception cref="StorageException">The metadata is unavailable.</exception>
    ValueTask<bool> MatchesAsync(string app, KvKey key, CancellationToken ct);
}
