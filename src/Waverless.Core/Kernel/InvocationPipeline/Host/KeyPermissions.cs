using System.Text;
using Waverless.Apps;
using Waverless.Kv;

namespace Waverless.Invocations;

/// <summary>Checks the keys that an invocation uses against the manifest of its function.</summary>
internal readonly struct KeyPermissions(InvocationRun run, DeployedFunction function)
{
    /// <summary>The key that triggered the function, which needs no permission.</summary>
    public ref TriggerKey OwnKey => ref run.OwnKey;

    public bool MayRead(KvKey key) => Check(key.Span, KeyOperations.Get).Allowed;

    /// <summary>
    /// Throws if the manifest does not allow an operation. Returns whether the commit contains keys
    /// of another app.
    /// </summary>
    public bool Demand(Commit commit)
    {
        var reachesOther = false;
        var reader = commit.Read();
        while (reader.TryRead(out var operation))
        {
            // A workflow deletes the timeouts of its own waits.
            if (
                operation.Area == KeyArea.System
                || (operation.Tag == CommitTag.Complete && function.Manifest.Traits.CompletesEvents)
            )
            {
                continue;
            }

            var needed = operation.Tag switch
            {
                CommitTag.Put or CommitTag.PutFor or CommitTag.PutUntil => KeyOperations.Set,
                CommitTag.Delete or CommitTag.DeleteIfRevision => KeyOperations.Delete,
                _ => KeyOperations.Get,
            };
            Demand(operation.Key, needed);
            if (!SharedWrites.IsOtherAppKey(operation.Key))
            {
                continue;
            }

            reachesOther = true;
            if (function.Commit == CommitMode.Atomic)
            {
                var reason = SharedWrites.RejectionReason(run.Commits, run.Call, operation.Key);
                Demand(CapabilityCheck.Denied(reason));
            }
        }

        return reachesOther;
    }

    public void Demand(ReadOnlySpan<byte> key, KeyOperations operation)
    {
        if (run.Call.Batch is { } batch && batch.Current > OwnKey.Index)
        {
            var begun = batch.Pending[batch.Current];
            OwnKey = new TriggerKey(begun.Record, begun.Id, run.Call.Function.AllKeys)
            {
                Index = batch.Current,
            };
        }

        Demand(Check(key, operation));
    }

    public static void Demand(in CapabilityCheck check)
    {
        if (!check.Allowed)
        {
            throw new InvocationRefusedException(InvocationStatus.PermissionDenied, check.Denial);
        }
    }

    private CapabilityCheck Check(ReadOnlySpan<byte> key, KeyOperations operation)
    {
        var local = ToDeclared(key);
        if (run.RecordsKeys)
        {
            run.UsedKeys.Add(WithoutDerivation(key, local));
        }

        // The node's own code finishes work whose keys an earlier version of the app has declared.
        return function.Manifest.BuiltInFor is not null
            ? CapabilityCheck.Granted
            : function.Capabilities.Check(local, operation, OwnKey.Is(key) ? local : default);
    }

    /// <summary>Returns the key from which a derived key was built, or else the key itself.</summary>
    private static ReadOnlySpan<byte> WithoutDerivation(
        ReadOnlySpan<byte> key,
        ReadOnlySpan<byte> local
    )
    {
        var source = DerivedKeys.SourceOf(local);
        if (source.IsEmpty)
        {
            return key;
        }

        return local.Length == key.Length ? source : (byte[])[.. key[..^local.Length], .. source];
    }

    /// <summary>Returns a stored key as the patterns of the function match it.</summary>
    private ReadOnlySpan<byte> ToDeclared(ReadOnlySpan<byte> key)
    {
        if (
            function.Plan.Find<IAppsWithTenants>() is not { } tenants
            || !QualifiedKey.TrySplit(key, out var other, out var rest)
        )
        {
            return key;
        }

        var length = TenantKeys.PrefixLength(rest);
        if (length <= 0)
        {
            return key;
        }

        var app = other.IsEmpty ? run.Call.Address.App : Encoding.UTF8.GetString(other);
        if (!tenants.Divides(app))
        {
            return key;
        }

        return other.IsEmpty ? rest[length..] : (byte[])[.. key[..^rest.Length], .. rest[length..]];
    }
}
