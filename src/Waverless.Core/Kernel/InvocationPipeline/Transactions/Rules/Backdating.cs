using Waverless.Apps;
using Waverless.Kv;

namespace Waverless.Transactions;

/// <summary>Decides whether a run can commit although its inputs have changed since its snapshot.</summary>
/// <remarks>
/// Inputs are data that the function cannot write. The run then precedes their writers in the serial order.
/// That order has a cycle only if a transaction after such a writer has read or written the run's output
/// before the commit. Conditions exclude the writes, and the declarations of the app exclude the reads.
/// </remarks>
internal static class Backdating
{
    /// <summary>Returns whether the writes of a run may precede later commits.</summary>
    public static bool Allows(
        DeployedFunction function,
        CatalogSnapshot catalog,
        AtomicBuffer writes
    )
    {
        // Timers and ordered messages take effect in the order of their commits.
        if (
            catalog.DefersWork(writes.Buffered)
            || writes.Messages.Any(message => message.Options.OrderingKey is not null)
        )
        {
            return false;
        }

        // Another version of the app can have been deployed during the run.
        var current = catalog.Apps.GetValueOrDefault(function.Address.App) ?? function.App;
        var others = function
            .App.Functions.Values.Union(current.Functions.Values)
            .Where(other => other.Address != function.Address && HasEffects(other))
            .Select(other => other.Manifest);
        return !FindDependents(function.Manifest, [.. others])
            .SelectMany(other => other.Kvs)
            .Where(grant => (grant.Operations & KeyOperations.Get) != 0)
            .Select(grant => grant.Pattern)
            .Distinct()
            .Any(pattern =>
                writes.WrittenKeys.Any(key =>
                    pattern.Matches(
                        !current.Manifest.HasTenants ? key.Span : TenantKeys.Local(key.Span)
                    )
                )
            );
    }

    private static bool HasEffects(DeployedFunction function) =>
        function.HasExternalTransaction
        || function.Manifest
            is { Traits.HasCheckpoints: true }
                or { Sends.IsEmpty: false }
                or { Triggers.IsEmpty: false }
        || function.Manifest.Kvs.Any(grant => grant.CanWrite);

    /// <summary>Returns the functions whose runs may have to follow a change of the inputs.</summary>
    private static List<FunctionManifest> FindDependents(
        FunctionManifest export,
        List<FunctionManifest> rest
    )
    {
        var found = new List<FunctionManifest>();
        var visited = new HashSet<(KeyPattern, bool)>();
        var outputs = export.Kvs.Where(grant => grant.CanWrite).Select(grant => grant.Pattern);
        foreach (var input in UsesOf(export).Select(use => use.Pattern).Except(outputs))
        {
            Follow(input, isWritten: true);
        }

        for (var at = 0; at < found.Count; at++)
        {
            var sends = found[at].Sends.Select(target => target.Function).ToList();

            var callsAny = found[at].Traits is { CallsUndeclared: true } or { IsJob: true };
            Take(other => callsAny || other.FormerNames.Append(other.Name).Any(sends.Contains));
            foreach (var (pattern, isWritten) in UsesOf(found[at]))
            {
                Follow(pattern, isWritten);
            }
        }

        return found;

        void Follow(KeyPattern pattern, bool isWritten)
        {
            if (visited.Add((pattern, isWritten)))
            {
                Take(other =>
                    UsesOf(other)
                        .Any(use => (isWritten || use.IsWritten) && use.Pattern.Intersects(pattern))
                );
            }
        }

        void Take(Func<FunctionManifest, bool> isDependent)
        {
            var groups = rest.ToLookup(isDependent);
            found.AddRange(groups[true]);
            rest = [.. groups[false]];
        }
    }

    private static IEnumerable<(KeyPattern Pattern, bool IsWritten)> UsesOf(
        FunctionManifest function
    ) =>
        function
            .Kvs.Select(grant => (grant.Pattern, grant.CanWrite))
            .Concat(function.Triggers.Select(trigger => (trigger.Pattern, true)));
}
