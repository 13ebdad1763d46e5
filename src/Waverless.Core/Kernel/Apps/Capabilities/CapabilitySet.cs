using System.Collections.Immutable;

namespace Waverless.Apps;

/// <summary>
/// All key access rights of one function. The set is rebuilt whenever its app, or an app whose keys
/// it uses, is deployed. Immutable. Successful checks do not allocate.
/// </summary>
internal sealed class CapabilitySet
{
    private readonly FunctionAddress _function;
    private readonly ImmutableArray<Capability> _capabilities;

    private CapabilitySet(FunctionAddress function, ImmutableArray<Capability> capabilities)
    {
        _function = function;
        _capabilities = capabilities;
    }

    /// <summary>Creates the capability set of a function.</summary>
    /// <param name="app">Manifest of the function's app.</param>
    /// <param name="manifest">Manifest of the function.</param>
    /// <param name="find">
    /// Returns the manifest of a deployed app by name, or null if the app is not deployed.
    /// </param>
    public static CapabilitySet Create(
        AppManifest app,
        FunctionManifest manifest,
        Func<string, AppManifest?> find
    ) =>
        new(
            new FunctionAddress(app.Name, manifest.Name),
            [
                .. manifest.Kvs.Select(grant => new Capability(
                    grant,
                    grant.Pattern.App is { } other ? SharingRules.Shares(find(other), app.Name) : []
                )),
            ]
        );

    /// <summary>Checks access to a key.</summary>
    /// <param name="key">
    /// Key as written by the function, with the app prefix if there is one.
    /// </param>
    /// <param name="operations">Requested operations. All of them must be allowed.</param>
    /// <param name="triggeringKey">
    /// Key that started the invocation, in the same form as <paramref name="key"/>. The function
    /// may always read this key. Empty if the invocation was not started by a key.
    /// </param>
    public CapabilityCheck Check(
        ReadOnlySpan<byte> key,
        KeyOperations operations,
        ReadOnlySpan<byte> triggeringKey = default
    )
    {
        if (
            operations == KeyOperations.Get
            && !triggeringKey.IsEmpty
            && key.SequenceEqual(triggeringKey)
        )
        {
            return CapabilityCheck.Granted;
        }

        if (!QualifiedKey.TrySplit(key, out var app, out var rest))
        {
            return Deny(key, operations, "a key in the form '@other-app/key'");
        }

        var allowed = KeyOperations.None;
        foreach (var capability in _capabilities)
        {
            if (capability.IsOf(app))
            {
                allowed |= capability.AllowedFor(rest);
            }

            if ((operations & ~allowed) == 0)
            {
                return CapabilityCheck.Granted;
            }
        }

        return Deny(key, operations, DescribeExpected(key, operations));
    }

    /// <summary>
    /// Checks access to a range of keys. The range must be within the literal prefix of a pattern
    /// that the function may read. The caller must skip keys in the range that <see cref="Check"/>
    /// denies.
    /// </summary>
    /// <param name="from">First key of the range (inclusive), as written by the function.</param>
    /// <param name="to">End of the range (exclusive). Empty if the range has no end.</param>
    public CapabilityCheck CheckScan(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to)
    {
        if (QualifiedKey.TrySplit(from, out var app, out var rest) && InApp(app, ref to))
        {
            foreach (var capability in _capabilities)
            {
                if (
                    capability.IsOf(app)
                    && (capability.AllowedForSome & KeyOperations.Get) != 0
                    && KeyPrefix.Covers(capability.Grant.Pattern.LiteralPrefix, rest, to)
                )
                {
                    return CapabilityCheck.Granted;
                }
            }
        }

        return CapabilityCheck.Denied(
            $"{_function} may not scan from {KeyText.Format(from)} to {KeyText.Format(to)}; expected "
                + "a range within the literal prefix of a pattern declared with 'get': "
                + DescribeDeclared(grant => grant.Operations.HasFlag(KeyOperations.Get))
        );
    }

    /// <summary>
    /// Returns whether the range end <paramref name="to"/> lies within the keys of
    /// <paramref name="app"/>. If so, removes the app prefix from <paramref name="to"/>.
    /// </summary>
    private static bool InApp(ReadOnlySpan<byte> app, ref ReadOnlySpan<byte> to)
    {
        if (app.IsEmpty)
        {
            return true;
        }

        if (QualifiedKey.TrySplit(to, out var toApp, out var rest) && toApp.SequenceEqual(app))
        {
            to = rest;
            // The end of a range is exclusive, so a range that ends at '@app/' contains none of the
            // app's keys.
            return !rest.IsEmpty;
        }

        // '0' is the character after '/', so '@app0' is the end of the range of all '@app/' keys.
        var whole =
            to.Length == app.Length + 2 && to[1..^1].SequenceEqual(app) && to[^1] == (byte)'0';
        to = default;
        return whole;
    }

    private CapabilityCheck Deny(
        ReadOnlySpan<byte> key,
        KeyOperations operations,
        string expected
    ) =>
        CapabilityCheck.Denied(
            $"{_function} may not {FormatOperations(operations)} the key {KeyText.Format(key)}; "
                + $"expected {expected}"
        );

    private string DescribeExpected(ReadOnlySpan<byte> key, KeyOperations operations)
    {
        _ = QualifiedKey.TrySplit(key, out var app, out var rest);
        var near = ImmutableArray.CreateBuilder<KeyPatternGrant>();
        foreach (var capability in _capabilities)
        {
            if (capability.IsOf(app) && capability.Grant.Pattern.Matches(rest))
            {
                near.Add(capability.Grant);
            }
        }

        if (near.Count == 0)
        {
            return $"a key of a declared pattern: {DescribeDeclared(_ => true)}{Hint(app, rest)}";
        }

        // If the function declares all requested operations, access was denied because the app that
        // owns the key does not share it for these operations.
        var declared = near.Aggregate(KeyOperations.None, (all, grant) => all | grant.Operations);
        return (operations & ~declared) == 0
            ? $"the other app to allow this access under 'shares' with {_function.App}"
            : $"{FormatOperations(operations)} among the operations of {DescribeDeclared(near.Contains)}";
    }

    /// <summary>
    /// Returns a hint about which characters <c>{}</c> matches. The hint applies if the key starts
    /// with the literal prefix of a declared pattern with a placeholder. Otherwise, returns an empty
    /// string.
    /// </summary>
    private string Hint(ReadOnlySpan<byte> app, ReadOnlySpan<byte> key)
    {
        foreach (var capability in _capabilities)
        {
            var pattern = capability.Grant.Pattern;
            if (!pattern.IsLiteral && capability.IsOf(app) && key.StartsWith(pattern.LiteralPrefix))
            {
                return ". '{}' matches only A-Z, a-z, 0-9 and '-', and '{*}' matches everything";
            }
        }

        return "";
    }

    private string DescribeDeclared(Func<KeyPatternGrant, bool> which)
    {
        var shown = _capabilities
            .Select(capability => capability.Grant)
            .Where(which)
            .Select(grant =>
                $"'{grant.Pattern}' [{FormatOperations(grant.Operations)}]{FormatLocation(grant)}"
            );
        var text = string.Join(", ", shown);
        return text.Length == 0 ? "none is declared" : text;
    }

    private static string FormatLocation(KeyPatternGrant grant) =>
        grant.Line == 0 ? "" : $" (manifest line {grant.Line})";

    private static string FormatOperations(KeyOperations operations)
    {
        KeyOperations[] all = [KeyOperations.Get, KeyOperations.Set, KeyOperations.Delete];
        var words = all.Where(one => operations.HasFlag(one))
            .Select(one =>
                one switch
                {
                    KeyOperations.Get => "get",
                    KeyOperations.Set => "set",
                    _ => "delete",
                }
            );
        return string.Join(", ", words);
    }
}
